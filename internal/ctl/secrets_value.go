package ctl

import (
	"errors"
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/supvisors/supvisors/internal/lib/textfile"
)

const (
	// maxSecretBytes is the daemon's limit for a value.
	maxSecretBytes = 64 << 10
	// maxSecretInput exceeds the size of any valid value, even in UTF-16 with CRLF.
	maxSecretInput = 5 * maxSecretBytes
)

var errLongSecret = fmt.Errorf("the value has more than %d KiB: pass it to the programs in a file", maxSecretBytes>>10)

// parseSecret returns the value that the input of "secret set" stands for. It removes one final line end, and what
// editors and shells add to text. The notes name the other changes and likely mistakes, without quoting the value.
func parseSecret(input string) (value string, notes []string, err error) {
	if len(input) >= maxSecretInput {
		return "", nil, errLongSecret
	}
	input, notes, err = decodeSecret(input)
	if err != nil {
		return "", nil, err
	}
	value, endsWithCRLF := strings.CutSuffix(input, "\r\n")
	if !endsWithCRLF {
		value = strings.TrimSuffix(input, "\n")
	}
	switch lineEnds := strings.Count(value, "\n"); {
	case !utf8.ValidString(value): // Binary data has no lines.
	case lineEnds == 0 && endsWithCRLF:
		if isQuoted(value) || strings.HasSuffix(value, " ") || value == "ECHO is on." || value == "ECHO is off." {
			return "", nil, errors.New("the value has quotes, a final space or a message that echo adds in cmd.exe: " +
				"enter it at the prompt, or redirect standard input from a file without a final line end")
		}
		if strings.Contains(value, "?") {
			notes = append(notes, "warning: the value has a question mark; "+
				"a pipe in Windows PowerShell puts one in place of each character outside ASCII")
		}
	case lineEnds == 0 && strings.HasSuffix(value, "\r"): // "$(cat FILE)" removes only the LF of a CRLF.
		value = strings.TrimSuffix(value, "\r")
		notes = append(notes, "note: removed a final carriage return")
	case endsWithCRLF && lineEnds == strings.Count(value, "\r\n"):
		value = strings.ReplaceAll(value, "\r\n", "\n")
		notes = append(notes, "note: converted the line ends from CRLF to LF")
	}
	if len(value) > maxSecretBytes {
		return "", nil, errLongSecret
	}
	if mistake := describeLikelyMistake(value); mistake != "" {
		notes = append(notes, "warning: the value "+mistake+"; if that is a mistake, set it again")
	}
	return value, notes, nil
}

// decodeSecret converts text with a byte-order mark to UTF-8 without one.
func decodeSecret(input string) (text string, notes []string, err error) {
	text, err = textfile.Decode("", input)
	switch {
	case errors.Is(err, textfile.ErrDamaged):
		return "", nil, errors.New("the value begins as UTF-16, but is damaged: save it as UTF-8")
	case err != nil:
		return "", nil, errors.New("the value has a NUL byte, which no variable can hold: " +
			"save text as UTF-8, and encode binary data in base64")
	case text != input:
		notes = []string{"note: removed a byte-order mark, and converted any UTF-16 to UTF-8"}
	}
	return strings.TrimLeft(text, "\ufeff"), notes, nil // A pipe in PowerShell can add a second mark.
}

// describeLikelyMistake describes a property of a value that users seldom intend, or returns "".
func describeLikelyMistake(value string) string {
	isInvisible := func(r rune) bool { return !unicode.IsPrint(r) && r != '\n' && r != '\t' }
	switch {
	case value == "":
		return "is empty, as from an unset variable or a failed command"
	case !utf8.ValidString(value):
		return "is not UTF-8"
	case value != strings.TrimSpace(value):
		return "begins or ends with white space or an empty line"
	case isQuoted(value):
		return "includes the quotes around it"
	case strings.HasPrefix(value, "-n "):
		return "begins with an option of echo, which some shells print"
	case strings.Contains(value, "\r"):
		return "has carriage returns, as in Windows line ends"
	case strings.ContainsFunc(value, isInvisible):
		return "has an invisible character"
	case strings.HasPrefix(value, `{\rtf`):
		return "is a rich text document"
	}
	return ""
}

// isQuoted reports whether text begins and ends with a quotation mark, which may be typographic.
func isQuoted(text string) bool {
	first, size := utf8.DecodeRuneInString(text)
	last, _ := utf8.DecodeLastRuneInString(text[size:])
	return unicode.Is(unicode.Quotation_Mark, first) && unicode.Is(unicode.Quotation_Mark, last)
}
