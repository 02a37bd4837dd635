package ini

import (
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/supvisors/supvisors/internal/lib/textfile"
)

// EncodingError reports a file that is not text. For invalid UTF-8, the message starts with Supervisor's text.
type EncodingError struct {
	Pos  Position
	text string
}

// Error implements error.
func (e *EncodingError) Error() string { return e.text }

// These are the byte-order marks of UTF-8 and of the two forms of UTF-16.
const byteOrderMark, littleEndianMark, bigEndianMark = "\ufeff", "\xff\xfe", "\xfe\xff"

// CheckText returns the *EncodingError that Parse would return for a file, or nil.
func CheckText(file, content string) error {
	_, err := decode(file, content, false)
	return err
}

// decode returns the content of a file as UTF-8. Comments may have any bytes. ParseStored explains isStored.
func decode(file, content string, isStored bool) (string, error) {
	if isStored {
		content = addMissingMark(content)
	}
	text, err := textfile.Decode(file, content)
	if bad, ok := errors.AsType[*textfile.Error](err); ok && bad.Err == textfile.ErrDamaged {
		return "", newEncodingError(file, bad.Line, bad.Err)
	}
	// Concatenated files can also have byte-order marks at the start of later lines.
	text = strings.ReplaceAll(text, "\n"+byteOrderMark, "\n")
	if err == nil && utf8.ValidString(text) {
		return text, nil
	}
	at, number := 0, 0
	for line := range strings.Lines(universalNewlines(text)) {
		number++
		code, _ := cutComment(line)
		if strings.Contains(code, "\x00") && !isStored {
			return "", newEncodingError(file, number, textfile.ErrZeroByte)
		}
		if bad := indexInvalidUTF8(code); bad >= 0 {
			return "", &EncodingError{
				Pos: Position{File: file, Line: number},
				text: fmt.Sprintf("'utf-8' codec can't decode byte 0x%02x in position %d (file: %s, line: %d): "+
					"save the file as UTF-8", code[bad], at+bad, Repr(file), number),
			}
		}
		at += len(line)
	}
	return text, nil
}

func newEncodingError(file string, line int, reason error) *EncodingError {
	return &EncodingError{
		Pos:  Position{File: file, Line: line},
		text: fmt.Sprintf("%v (file: %s, line: %d)", reason, Repr(file), line),
	}
}

// indexInvalidUTF8 returns the offset of the first byte that is not valid UTF-8, or -1.
func indexInvalidUTF8(text string) int {
	for at, r := range text {
		if r == utf8.RuneError && !strings.HasPrefix(text[at:], string(utf8.RuneError)) {
			return at
		}
	}
	return -1
}
