package delta

import "crypto/sha256"

// These constants decide where chunks end. Builds that disagree on them find no common chunks.
const (
	// flushMarker is the four bytes with which a flush of a DEFLATE stream ends.
	flushMarker = 0x0000ffff
	// minChunk is less than the size of any compressed tar header, so a header never shares a chunk with its file.
	minChunk = 32
	// After minHashedChunk bytes, a chunk also ends where the top 16 bits of the rolling hash are set.
	minHashedChunk = 4 << 10
	hashThreshold  = 0xffff << 48
	hashMultiplier = 0x9e3779b97f4a7c15
	maxChunk       = 256 << 10
)

// hashSize is the size of a chunk's hash. It can be short, because a collision only costs a transfer of the whole file.
const hashSize = 6

func hashChunk(chunk []byte) [hashSize]byte {
	sum := sha256.Sum256(chunk)
	return [hashSize]byte(sum[:])
}

// chunker cuts a stream into chunks. The cuts do not depend on the sizes of the writes.
type chunker struct {
	// emit receives each chunk, and must not retain it.
	emit    func(chunk []byte) error
	pending []byte
	tail    uint32 // tail holds the last 4 bytes.
	rolling uint64 // rolling is a hash of the last 64 bytes.
}

// Write implements io.Writer.
func (c *chunker) Write(p []byte) (written int, err error) {
	for written < len(p) && err == nil {
		n, isComplete := c.scan(p[written:])
		c.pending = append(c.pending, p[written:written+n]...)
		written += n
		if isComplete {
			err = c.endChunk()
		}
	}
	return written, err
}

// scan returns how many bytes of p belong to the pending chunk, and whether they complete it.
func (c *chunker) scan(p []byte) (n int, isComplete bool) {
	tail, rolling, size := c.tail, c.rolling, len(c.pending)
	for _, b := range p {
		tail = tail<<8 | uint32(b)
		rolling = rolling<<1 + uint64(b)*hashMultiplier
		size++
		if tail == flushMarker && size >= minChunk || rolling >= hashThreshold && size >= minHashedChunk || size == maxChunk {
			isComplete = true
			break
		}
	}
	c.tail, c.rolling = tail, rolling
	return size - len(c.pending), isComplete
}

// endChunk emits the pending bytes, if there are any.
func (c *chunker) endChunk() error {
	if len(c.pending) == 0 {
		return nil
	}
	chunk := c.pending
	c.pending = c.pending[:0]
	return c.emit(chunk)
}
