package transport

import (
	"slices"
	"sync"
)

const maxKeptBuffer = 4 << 20

// Buffers lets bodies reuse memory. A busy client has a small heap, so the collector's work grows with each byte it takes.
type Buffers struct{ pool sync.Pool }

var answerBuffers, exchangeBuffers Buffers

// Get returns an empty buffer with room for that many bytes.
func (b *Buffers) Get(size int) []byte {
	buffer, _ := b.pool.Get().([]byte)
	return slices.Grow(buffer, size)
}

// Put takes a buffer that nothing will read any more.
func (b *Buffers) Put(buffer []byte) {
	if cap(buffer) <= maxKeptBuffer {
		//lint:ignore SA6002 The slice's header is small beside its contents.
		b.pool.Put(buffer[:0])
	}
}
