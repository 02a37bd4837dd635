package ini

import (
	"errors"
	"strings"
	"testing"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/japanese"
	"golang.org/x/text/encoding/korean"
	"golang.org/x/text/encoding/simplifiedchinese"
	"golang.org/x/text/encoding/unicode"
)

func encode(t *testing.T, e encoding.Encoding, text string) string {
	t.Helper()
	encoded, err := e.NewEncoder().String(text)
	if err != nil {
		t.Fatal(err)
	}
	return encoded
}

// TestCertainEncodings checks files whose encoding is unambiguous.
func TestCertainEncodings(t *testing.T) {
	const text = "; café\n[a]\nx=Grüße, привет\n y\n"
	for name, file := range map[string]string{
		"plain":                  text,
		"mark":                   "\ufeff" + text,
		"marks within":           "\ufeff; c\n\ufeff" + text,
		"CRLF":                   strings.ReplaceAll(text, "\n", "\r\n"),
		"CR":                     strings.ReplaceAll(text, "\n", "\r"),
		"UTF-16LE with mark":     encode(t, unicode.UTF16(unicode.LittleEndian, unicode.UseBOM), text),
		"UTF-16BE with mark":     encode(t, unicode.UTF16(unicode.BigEndian, unicode.UseBOM), text),
		"UTF-16LE":               encode(t, unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM), text),
		"UTF-16BE":               encode(t, unicode.UTF16(unicode.BigEndian, unicode.IgnoreBOM), text),
		"code page in a comment": "; caf\xe9 \xe0 # c\n" + text + "z=1 # \xff\n",
	} {
		d, err := Parse("f", file)
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		if v, _ := d.Lookup("a", "x"); v.Text != "Grüße, привет\ny" {
			t.Errorf("%s: %q", name, v.Text)
		}
	}
}

// TestCodePages checks that the error message names the correct code page.
func TestCodePages(t *testing.T) {
	for _, c := range []struct {
		name string
		page encoding.Encoding
		text string
	}{
		{"windows-1252", charmap.Windows1252, "/srv/Société Générale/été.sh"},
		{"windows-1252", charmap.Windows1252, "/srv/müller & söhne – Größe"},
		{"windows-1252", charmap.Windows1252, "echo “não há opções”"},
		{"windows-1252", charmap.Windows1252, "/srv/Ándale/Über"},
		{"windows-1250", charmap.Windows1250, "/srv/łódź/żółw"},
		{"windows-1250", charmap.Windows1250, "/srv/příšerně"},
		{"windows-1251", charmap.Windows1251, "/srv/Отчёты/привет.sh"},
		{"cp932", japanese.ShiftJIS, "/srv/日本語のファイル.sh"},
		{"cp932", japanese.ShiftJIS, "/srv/データ"},
		{"cp949", korean.EUCKR, "/srv/한국어/보고서"},
		{"gbk", simplifiedchinese.GBK, "/srv/中文报告/服务"},
	} {
		_, err := Parse("dir/f.conf", encode(t, c.page, "[a]\nx="+c.text+"\n"))
		var bad *EncodingError
		if !errors.As(err, &bad) || bad.Pos != (Position{"dir/f.conf", 2}) {
			t.Errorf("%s: %v", c.text, err)
			continue
		}
		want := ": in " + c.name + " the line is 'x=" + c.text + "'; if that is right, use the output of: iconv -f " +
			c.name + " -t utf-8 dir/f.conf"
		if !strings.HasPrefix(err.Error(), "'utf-8' codec can't decode byte 0x") ||
			!strings.HasSuffix(err.Error(), want) {
			t.Errorf("got %v\nwant …%s", err, want)
		}
	}
	for text, want := range map[string]string{
		"[a]\nx=\xff\xff\xff\xffa\n": "(file: 'f', line: 2): save the file as UTF-8",
		"\xff\xfe[\x00a":             "'f' begins as UTF-16, but is damaged: save it as UTF-8",
	} {
		if _, err := Parse("f", text); err == nil || !strings.HasSuffix(err.Error(), want) {
			t.Errorf("%q: %v", text, err)
		}
	}
}
