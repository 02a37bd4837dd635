package gossip

import (
	"encoding/binary"
	"errors"
)

const (
	maxPatch = maxSignedBody + maxSignedBody/8
	// maxModel is the length of the longest message that is kept for later ones.
	maxModel = 16 << 10
)

var errPatch = errors.New("a message of the link is damaged, or longer than 4 MiB")

// patches writes a message as what differs from its model: the last message of the same length, else zeros. Both ends of a link keep the same models.
// A patch is the length of the message, and then runs: how many bytes stay, how many change, and these. Deflate would take 800 kB for each link.
type patches struct{ models [31][]byte }

// model returns a copy of the model for a length.
func (p *patches) model(length int) []byte {
	message := make([]byte, length)
	if m := p.models[length%len(p.models)]; len(m) == length {
		copy(message, m)
	}
	return message
}

func (p *patches) keep(message []byte) {
	if m := &p.models[len(message)%len(p.models)]; len(message) <= maxModel {
		*m = append((*m)[:0], message...)
	}
}

func (p *patches) encode(message []byte) []byte {
	const gap = 3 // fewer equal bytes are not worth a new run
	model, patch := p.model(len(message)), binary.AppendUvarint(nil, uint64(len(message)))
	for done, from := 0, 0; from < len(message); from++ {
		if message[from] == model[from] {
			continue
		}
		to := from + 1
		for i := to; i < min(to+gap, len(message)); i++ {
			if message[i] != model[i] {
				to = i + 1
			}
		}
		patch = append(binary.AppendUvarint(binary.AppendUvarint(patch, uint64(from-done)), uint64(to-from)), message[from:to]...)
		done, from = to, to
	}
	p.keep(message)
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
	message = p.model(number(maxSignedBody))
	for rest := message; len(patch) > 0 && err == nil; {
		rest = rest[number(len(rest)):]
		changed := number(len(rest))
		if changed > len(patch) {
			return nil, errPatch
		}
		copy(rest, patch[:changed])
		rest, patch = rest[changed:], patch[changed:]
	}
	p.keep(message)
	return message, err
}
