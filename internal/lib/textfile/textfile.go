package textfile

import (
	"errors"
	"fmt"
	"strings"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// These are the reasons why a file is not text.
var (
	ErrDamaged = errors.New("the file begins as UTF-16, but this line is damaged: save the file as UTF-8")

	ErrZeroByte = errors.New("the line has a zero byte, as in binary data or in UTF-16 without a byte-order mark: " +
		"save the file as UTF-8")
)

// An Error names the first line of a file that is not text. It never quotes the file, which may hold secrets.
type Error struct {
	File string
	// Line counts from 1.
	Line int
	// Err is ErrDamaged or ErrZeroByte.
	Err error
}

// Error implements error.
func (e *Error) Error() string { return fmt.Sprintf("%s:%d: %v", e.File, e.Line, e.Err) }

// Unwrap returns the reason.
func (e *Error) Unwrap() error { return e.Err }

// Decode removes the byte-order mark from the content of a file, and converts UTF-16 to UTF-8. All other bytes stay as
// they are, even if they are not UTF-8, because only the caller knows where its format has comments. The error is an
// *Error that names file. The text is returned even then.
func Decode(file, content string) (string, error) {
	// The call never fails. It puts U+FFFD in the place of damaged UTF-16.
	text, _, _ := transform.String(unicode.BOMOverride(transform.Nop), content)
	wasConverted := !strings.HasSuffix(content, text)
	if before, _, found := strings.Cut(text, "\ufffd"); found && wasConverted {
		return text, &Error{File: file, Line: countLines(before), Err: ErrDamaged}
	}
	if before, _, found := strings.Cut(text, "\x00"); found {
		return text, &Error{File: file, Line: countLines(before), Err: ErrZeroByte}
	}
	return text, nil
}

// countLines returns the number of the line in which text ends. Lines may end with LF, CRLF or CR.
func countLines(text string) int {
	return 1 + strings.Count(text, "\n") + strings.Count(text, "\r") - strings.Count(text, "\r\n")
}
