package child

import "bytes"

// stripANSI removes the control sequences "ESC [ parameters letter" from a stream (ECMA-48; Supervisor's
// strip_ansi). A sequence may be split across any number of chunks.
type stripANSI struct {
	at  ansiState
	out []byte
}

type ansiState int

const (
	plainText ansiState = iota
	afterEscape
	inSequence
)

// strip returns data without control sequences. The result may alias data and is valid only until the next
// call.
func (s *stripANSI) strip(data []byte) []byte {
	if s.at == plainText && bytes.IndexByte(data, 0x1b) < 0 {
		return data
	}
	s.out = s.out[:0]
	for _, c := range data {
		switch {
		case s.at == plainText && c == 0x1b:
			s.at = afterEscape
		case s.at == plainText:
			s.out = append(s.out, c)
		case s.at == afterEscape && c == '[':
			s.at = inSequence
		// Escape sequences that do not start with "ESC [" are kept.
		case s.at == afterEscape:
			s.out = append(s.out, 0x1b)
			if c != 0x1b {
				s.out = append(s.out, c)
				s.at = plainText
			}
		// A byte outside the parameter range ends the control sequence.
		case c < 0x20 || c > 0x3f:
			s.at = plainText
		}
	}
	return s.out
}
