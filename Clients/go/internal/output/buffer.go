// Package output has the values that a run has emitted and the cluster has not got, and makes them into requests.
// It has no goroutine, lock, clock or I/O.
package output

import "jobboard.example/jobboard.git/Clients/go/internal/jsontext"

const (
	maxBufferBytes = 4 << 20
	// These limit one request.
	maxBatchBytes  = 256 << 10
	maxBatchValues = 4096
	// overhead is what the cluster counts for a value besides its JSON and names.
	overhead = 32
)

// Value is an emitted value or a line of the log.
type Value struct {
	Topic, Step string
	JSON        []byte
	// Series is set if a replay would emit the value again.
	Series string
}

func (v *Value) size() int { return overhead + len(v.Topic) + len(v.Step) + len(v.JSON) }

// Buffer numbers a claim's values from 0. It is not safe for concurrent use.
type Buffer struct {
	// queue has the unsent values, from the number `first` on.
	queue []Value
	first int64
	bytes int
	// counts has the values of each series before the queue. hasNewCounts is set if the cluster lacks them.
	counts       map[string]int64
	hasNewCounts bool
	// Each of these is a number of values. Those with a series end at counted, and are wanted to be final up to wantedFinal.
	counted, wantedFinal int64
	// Up to settled, the cluster has them or never will. Up to final, it has been told that they are final.
	settled, final int64
}

// NewBuffer takes the counts of the values that earlier runs have emitted for good.
func NewBuffer(counts map[string]int64) *Buffer {
	if len(counts) > 0 {
		// Finalize must reach the cluster even if this run has skipped all its values.
		return &Buffer{counts: counts, wantedFinal: -1, final: -1}
	}
	return &Buffer{counts: counts}
}

func (b *Buffer) end() int64 { return b.first + int64(len(b.queue)) }

// Add drops the oldest values if the buffer is full.
func (b *Buffer) Add(v Value) {
	b.queue = append(b.queue, v)
	b.bytes += v.size()
	if v.Series != "" {
		b.counted = b.end()
	}
	for b.bytes > maxBufferBytes {
		b.pop()
	}
}

func (b *Buffer) pop() Value {
	v := b.queue[0]
	b.queue[0] = Value{}
	b.queue = b.queue[1:]
	b.first++
	b.bytes -= v.size()
	if v.Series != "" {
		b.counts[v.Series]++
		b.hasNewCounts = true
	}
	return v
}

// Batch is one request.
type Batch struct {
	first   int64
	values  []Value
	counts  []byte
	isFinal bool
}

// Take returns the next request, or nil. Settle must follow before the next call.
func (b *Buffer) Take() *Batch {
	if len(b.queue) == 0 && b.final >= b.wantedFinal {
		return nil
	}
	count := 0
	for size := 0; count < min(len(b.queue), maxBatchValues); count++ {
		if size += b.queue[count].size(); size > maxBatchBytes {
			break
		}
	}
	batch := &Batch{first: b.first, values: make([]Value, count)}
	for i := range batch.values {
		batch.values[i] = b.pop()
	}
	if b.hasNewCounts {
		batch.counts = jsontext.Must(b.counts)
		b.hasNewCounts = false
	}
	batch.isFinal = b.final < b.wantedFinal && b.first >= b.wantedFinal
	return batch
}

// Settle takes a request that was accepted or given up.
func (b *Buffer) Settle(batch *Batch) {
	if b.settled = batch.first + int64(len(batch.values)); batch.isFinal {
		b.final = b.settled
	}
}

// Flush returns a function that reports whether the values so far are settled.
func (b *Buffer) Flush() (isDone func() bool) {
	end := b.end()
	return func() bool { return b.settled >= end }
}

// Finalize is Flush for making the values with a series final. The counts start again.
func (b *Buffer) Finalize() (isDone func() bool) {
	clear(b.counts)
	for i := range b.queue {
		b.queue[i].Series = ""
	}
	end := b.counted
	b.wantedFinal = end
	return func() bool { return b.final >= end }
}

// Body returns the request's JSON.
func (batch *Batch) Body(who string, fence int64) []byte {
	size := 128 + len(who) + len(batch.counts)
	for i := range batch.values {
		size += batch.values[i].size() + 8
	}
	body := make(jsontext.Object, 0, size).String("who", who).Int("fence", fence).Int("first", batch.first)
	body = body.Raw("counts", batch.counts).Flag("final", batch.isFinal).AnyRaw("values", []byte("["))
	for i, v := range batch.values {
		if i > 0 {
			body = append(body, ',')
		}
		body = append(body, '{').String("topic", v.Topic).String("step", v.Step).AnyRaw("value", v.JSON).Close()
	}
	return append(body, ']').End()
}
