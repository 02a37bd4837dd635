package child

import (
	"bytes"

	"github.com/supvisors/supvisors/internal/lib/secret"
)

// maxMaskedLine is how much of an incomplete line an outputMasker holds back. Half of it exceeds any variable.
const maxMaskedLine = 256 << 10

// outputMasker masks secrets in a stream. It waits for the end of each line, because a secret may span several reads.
type outputMasker struct {
	hider   secret.Hider
	emit    func(data []byte)
	pending []byte
}

func newOutputMasker(secrets []secret.String, emit func(data []byte)) *outputMasker {
	return &outputMasker{hider: secret.NewHider(secrets), emit: emit}
}

func (m *outputMasker) write(data []byte) {
	if m.hider.IsZero() {
		m.emit(data)
		return
	}
	if end := bytes.LastIndexByte(data, '\n') + 1; end > 0 {
		m.pending = append(m.pending, data[:end]...)
		m.flush()
		data = data[end:]
	}
	m.pending = append(m.pending, data...)
	if len(m.pending) > maxMaskedLine {
		masked := []byte(m.hider.Hide(string(m.pending)))
		cut := max(0, len(masked)-maxMaskedLine/2) // The rest may end with the beginning of a secret.
		m.emit(masked[:cut])
		m.pending = masked[cut:]
	}
}

// flush emits the output that was held back.
func (m *outputMasker) flush() {
	if len(m.pending) > 0 {
		m.emit([]byte(m.hider.Hide(string(m.pending))))
		m.pending = m.pending[:0]
	}
}
