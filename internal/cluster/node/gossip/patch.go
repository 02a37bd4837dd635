package gossip

import (
	"encoding/binary"
	"errors"
)

const (
	maxPatch = maxSignedBody + maxSignedBody/8
	// maxBaseline is the length of the longest message that is saved as a baseline for later messages.
	maxBaseline = 16 << 10
)

var errPatch = errors.New("a message of the link is damaged, or longer than 4 MiB")

// patches delta-encodes messages. The baseline of a message is the previous message of the same length, or
// zeros if none is saved. Both ends of a link keep the same baselines.
//
// A patch consists of the message length and a series of runs. Each run holds the number of unchanged bytes,
// the number of changed bytes, and the changed bytes. Deflate is not used because it needs 800 kB per link.
type patches struct{ baselines [31][]byte }

// baseline returns a copy of the baseline for messages of the given length.
func (p *patches) baseline(length int) []byte {
	message := make([]byte, length)
	if m := p.baselines[length%len(p.baselines)]; len(m) == length {
		copy(message, m)
	}
	return message
}

func (p *patches) saveBaseline(message []byte) {
	if m := &p.baselines[len(message)%len(p.baselines)]; len(message) <= maxBaseline {
		*m = append((*m)[:0], message...)
	}
}

func (p *patches) encode(message []byte) []byte {
	// A stretch of fewer than gap unchanged bytes is not worth starting a new run.
	const gap = 3
	baseline := p.baseline(len(message))
	patch := binary.AppendUvarint(nil, uint64(len(message)))
	for done, from := 0, 0; from < len(message); from++ {
		if message[from] == baseline[from] {
			continue
		}
		to := from + 1
		for i := to; i < min(to+gap, len(message)); i++ {
			if message[i] != baseline[i] {
				to = i + 1
			}
		}
		patch = binary.AppendUvarint(patch, uint64(from-done))
		patch = binary.AppendUvarint(patch, uint64(to-from))
		patch = append(patch, message[from:to]...)
		done = to
		from = to
	}
	p.saveBaseline(message)
	return patch
}

func (p *patches) decode(patch []byte) (message []byte, err error) {
	number := func(most int) int {
		n, size := binary.Uvarint(patch)
		if size <= 0 || n > uint64(most) {
			err = errPatch
			return 0
		}
		patch = patch[size:]
		return int(n)
	}
	message = p.baseline(number(maxSignedBody))
	for rest := message; len(patch) > 0 && err == nil; {
		rest = rest[number(len(rest)):]
		changed := number(len(rest))
		if changed > len(patch) {
			return nil, errPatch
		}
		copy(rest, patch[:changed])
		rest = rest[changed:]
		patch = patch[changed:]
	}
	p.saveBaseline(message)
	return message, err
}
