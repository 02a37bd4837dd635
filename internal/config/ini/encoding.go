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

// EncodingError reports a file that is not valid UTF-8. The message starts with Supervisor's text and may
// suggest the actual encoding.
type EncodingError struct {
	Pos  Position
	text string
}

// Error implements error.
func (e *EncodingError) Error() string { return e.text }

const byteOrderMark = "\ufeff"

// decode returns the content of a file as UTF-8. It detects UTF-16 by a byte-order mark or by a zero byte in
// the first character. Invalid UTF-8 is tolerated inside comments.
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
	// Concatenated files can also have byte-order marks at the start of later lines.
	if strings.Contains(text, byteOrderMark) {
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
		if bad := indexInvalidUTF8(body); bad >= 0 {
			return "", &EncodingError{
				Pos: Position{File: file, Line: number},
				text: fmt.Sprintf("'utf-8' codec can't decode byte 0x%02x in position %d (file: %s, line: %d)%s",
					body[bad], at+bad, Repr(file), number, encodingHint(file, text, strip(body))),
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

// indexInvalidUTF8 returns the offset of the first byte that is not valid UTF-8, or -1.
func indexInvalidUTF8(text string) int {
	for at, r := range text {
		if r == utf8.RuneError && !strings.HasPrefix(text[at:], string(utf8.RuneError)) {
			return at
		}
	}
	return -1
}

// codePage is a legacy encoding that occurs in real configuration files.
type codePage struct {
	name string
	page encoding.Encoding
	// letters lists the scripts that are expected in this encoding.
	letters []*unicode.RangeTable
	// maxRun is the longest plausible run of consecutive non-ASCII letters.
	maxRun int
}

var codePages = []codePage{
	{
		name:    "cp932",
		page:    japanese.ShiftJIS,
		letters: []*unicode.RangeTable{unicode.Hiragana, unicode.Katakana, unicode.Han},
		maxRun:  99,
	},
	{name: "windows-1252", page: charmap.Windows1252, letters: []*unicode.RangeTable{unicode.Latin}, maxRun: 2},
	{name: "windows-1250", page: charmap.Windows1250, letters: []*unicode.RangeTable{unicode.Latin}, maxRun: 3},
	{name: "windows-1251", page: charmap.Windows1251, letters: []*unicode.RangeTable{unicode.Cyrillic}, maxRun: 99},
	{name: "cp949", page: korean.EUCKR, letters: []*unicode.RangeTable{unicode.Hangul}, maxRun: 99},
	{name: "gbk", page: simplifiedchinese.GBK, letters: []*unicode.RangeTable{unicode.Han}, maxRun: 99},
}

// encodingHint returns advice on converting the file to UTF-8. If the text is plausible in a known code page,
// the advice shows the line decoded and an iconv command.
func encodingHint(file, text, line string) string {
	for _, c := range codePages {
		decoder := c.page.NewDecoder()
		if all, err := decoder.String(text); err != nil || !c.isPlausible(all) {
			continue
		}
		if shown, err := decoder.String(line); err == nil {
			return fmt.Sprintf(": in %s the line is %s; if that is right, use the output of: iconv -f %s -t utf-8 %s",
				c.name, Repr(shown), c.name, file)
		}
	}
	return ": save the file as UTF-8"
}

// isPlausible reports whether decoded text looks like natural language: it uses only the code page's scripts,
// and has no capital letters or symbols inside words.
func (c codePage) isPlausible(text string) bool {
	found := false
	run := 0
	before := ' '
	last := ' '
	for _, r := range text {
		special := r > unicode.MaxASCII && unicode.IsLetter(r)
		run++
		if !special {
			run = 0
		}
		found = found || special
		sign := last > unicode.MaxASCII && !unicode.IsLetter(last) && last != '’'
		switch {
		case r == utf8.RuneError, run > c.maxRun,
			// Half-width forms, from U+FF00 on, are a sign of the wrong code page.
			special && (!unicode.IsOneOf(c.letters, r) && r != 'ー' || r >= 0xff00),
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
