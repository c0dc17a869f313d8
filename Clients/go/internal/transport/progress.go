package transport

import "time"

const (
	// A larger body is sent with "Expect: 100-continue". Buffers hide how far an upload has got, so that interim answer
	// is the only sign of a live node.
	largeBody = 64 << 10
	// In bytes per second. A slower upload is suspect.
	modestUpload = 200 << 10
	// In bytes per second. A slower transfer is given up.
	slowestUpload   = 64 << 10
	slowestDownload = 8 << 10
)

func transferTime(bytes, rate int64) time.Duration {
	return time.Duration(float64(bytes) / float64(rate) * float64(time.Second))
}

// progress judges an attempt by the bytes that have moved. It does no I/O.
type progress struct {
	began time.Time
	// wait is how long the node was asked to wait, and limit how long it may be silent after that.
	wait, limit time.Duration
	// overtime is added to the limit until the answer begins.
	overtime time.Duration
	// size is that of the body, and backlog the most bytes of large bodies that have shared the link with it, or its own.
	size, backlog int64
	// owesInterim is set if a live node is known to ask for the body at once.
	owesInterim bool
	// acceptedAt is when the node asked for a large body.
	acceptedAt          time.Time
	firstByte, lastByte time.Time
	received            int64
}

func (p *progress) receive(bytes int, now time.Time) {
	if p.firstByte.IsZero() {
		p.firstByte = now
	}
	p.lastByte = now
	p.received += int64(bytes)
}

func (p *progress) isFlowing() bool { return !p.acceptedAt.IsZero() || !p.firstByte.IsZero() }

// deadline is when the attempt is given up, unless more bytes arrive.
func (p *progress) deadline() time.Time {
	switch {
	case !p.firstByte.IsZero():
		return p.firstByte.Add(p.limit + min(p.lastByte.Sub(p.firstByte), transferTime(p.received, slowestDownload)))
	case !p.acceptedAt.IsZero():
		return p.acceptedAt.Add(p.limit + transferTime(p.backlog, slowestUpload))
	}
	return p.began.Add(p.wait + p.overtime + p.limit)
}

// suspectFrom is when a copy is due. `rate` is that of the last large upload, if it is known.
func (p *progress) suspectFrom(threshold time.Duration, rate int64) time.Time {
	rate = max(rate/4, modestUpload)
	switch {
	case !p.firstByte.IsZero():
		// A copy would have to fetch the whole answer again.
		return p.deadline()
	case !p.acceptedAt.IsZero():
		return p.acceptedAt.Add(threshold + transferTime(p.backlog, rate))
	case p.owesInterim:
		return p.began.Add(threshold)
	}
	return p.began.Add(p.wait + threshold + transferTime(p.size, rate))
}

// nextCopyFrom is when a copy is suspect too. If it and the first attempt were both asked for a large body, the link is
// probably slow, and a third upload would only take its share of that.
func (p *progress) nextCopyFrom(first *progress, threshold time.Duration) time.Time {
	if !p.acceptedAt.IsZero() && !first.acceptedAt.IsZero() {
		return p.deadline()
	}
	return p.suspectFrom(threshold, 0)
}

// excused returns the time of a failed attempt that doesn't count towards the call's timeout: its wait and its transfer.
func (p *progress) excused(now time.Time) time.Duration {
	excused := p.wait + p.overtime + min(p.lastByte.Sub(p.firstByte), transferTime(p.received, slowestDownload))
	if !p.acceptedAt.IsZero() {
		excused += transferTime(p.backlog, modestUpload)
	}
	return min(excused, now.Sub(p.began))
}
