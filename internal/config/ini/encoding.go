package ini

import (
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/japanese"
	"golang.org/x/text/encoding/korean"
	"golang.org/x/text/encoding/simplifiedchinese"
	utf "golang.org/x/text/encoding/unicode"
)

// EncodingError says that a file is not in UTF-8. Supervisor's text comes first, then what the line may mean.
type EncodingError struct {
	Pos  Position
	text string
}

// Error implements error.
func (e *EncodingError) Error() string { return e.text }

const byteOrderMark = "\ufeff"

// decode returns the text of a file in UTF-8. UTF-16 is known by its byte-order mark, or by the zeros beside the first letter. A file in a code page
// is good as long as only its comments have letters of it.
func decode(file, text string) (string, error) {
	if order, wide := utf16Order(text); wide {
		decoded, err := utf.UTF16(order, utf.UseBOM).NewDecoder().String(text)
		if err != nil || strings.ContainsRune(decoded, utf8.RuneError) {
			return "", &EncodingError{
				Pos:  Position{File: file},
				text: fmt.Sprintf("%s begins as UTF-16, but is damaged: save it as UTF-8", Repr(file)),
			}
		}
		return decoded, nil
	}
	if strings.Contains(text, byteOrderMark) { // also within: somebody has put files together
		text = strings.ReplaceAll(strings.TrimPrefix(text, byteOrderMark), "\n"+byteOrderMark, "\n")
	}
	if utf8.ValidString(text) {
		return text, nil
	}
	at, number := 0, 0
	for line := range strings.Lines(universalNewlines(text)) {
		number++
		body := line
		if comment := commentStart(line); comment >= 0 {
			body = line[:comment]
		}
		if bad := invalid(body); bad >= 0 {
			return "", &EncodingError{
				Pos: Position{File: file, Line: number},
				text: fmt.Sprintf("'utf-8' codec can't decode byte 0x%02x in position %d (file: %s, line: %d)%s",
					body[bad], at+bad, Repr(file), number, writtenIn(file, text, strip(body))),
			}
		}
		at += len(line)
	}
	return text, nil
}

func utf16Order(text string) (order utf.Endianness, wide bool) {
	if strings.HasPrefix(text, "\xff\xfe") || len(text) > 3 && text[0] != 0 && text[1] == 0 {
		return utf.LittleEndian, true
	}
	return utf.BigEndian, strings.HasPrefix(text, "\xfe\xff") || len(text) > 3 && text[0] == 0 && text[1] != 0
}

// invalid returns where the text is not UTF-8, -1 when it is.
func invalid(text string) int {
	for at, r := range text {
		if r == utf8.RuneError && !strings.HasPrefix(text[at:], string(utf8.RuneError)) {
			return at
		}
	}
	return -1
}

// codePage is an encoding in which configurations are found.
type codePage struct {
	name    string
	page    encoding.Encoding
	letters []*unicode.RangeTable // that people write in it
	row     int                   // how many of them may follow each other
}

var codePages = []codePage{
	{
		name:    "cp932",
		page:    japanese.ShiftJIS,
		letters: []*unicode.RangeTable{unicode.Hiragana, unicode.Katakana, unicode.Han},
		row:     99,
	},
	{name: "windows-1252", page: charmap.Windows1252, letters: []*unicode.RangeTable{unicode.Latin}, row: 2},
	{name: "windows-1250", page: charmap.Windows1250, letters: []*unicode.RangeTable{unicode.Latin}, row: 3},
	{name: "windows-1251", page: charmap.Windows1251, letters: []*unicode.RangeTable{unicode.Cyrillic}, row: 99},
	{name: "cp949", page: korean.EUCKR, letters: []*unicode.RangeTable{unicode.Hangul}, row: 99},
	{name: "gbk", page: simplifiedchinese.GBK, letters: []*unicode.RangeTable{unicode.Han}, row: 99},
}

// writtenIn says what a line of the text is in the first code page in which all of the text looks written, and how the file becomes UTF-8.
func writtenIn(file, text, line string) string {
	for _, c := range codePages {
		decoder := c.page.NewDecoder()
		if all, err := decoder.String(text); err != nil || !c.looksWritten(all) {
			continue
		}
		if shown, err := decoder.String(line); err == nil {
			return fmt.Sprintf(": in %s the line is %s; if that is right, use the output of: iconv -f %s -t utf-8 %s",
				c.name, Repr(shown), c.name, file)
		}
	}
	return ": save the file as UTF-8"
}

// looksWritten reports whether a text is as people write: with the letters of the code page alone, a capital only at the start of a word, and no sign
// within one.
func (c codePage) looksWritten(text string) bool {
	found := false
	row := 0
	before := ' '
	last := ' '
	for _, r := range text {
		special := r > unicode.MaxASCII && unicode.IsLetter(r)
		row++
		if !special {
			row = 0
		}
		found = found || special
		sign := last > unicode.MaxASCII && !unicode.IsLetter(last) && last != '’'
		switch {
		case r == utf8.RuneError, row > c.row,
			special && (!unicode.IsOneOf(c.letters, r) && r != 'ー' || r >= 0xff00), // half width
			special && unicode.IsUpper(r) && unicode.IsLower(last),
			sign && unicode.IsLetter(r) && (unicode.IsLetter(before) || unicode.IsNumber(last)),
			c.page == charmap.Windows1251 && unicode.IsLetter(r) && unicode.IsLetter(last) &&
				special != (last > unicode.MaxASCII):
			return false
		}
		before = last
		last = r
	}
	return found
}
