package ctl

import (
	"strings"
	"testing"
)

func TestParseSecret(t *testing.T) {
	longest := strings.Repeat("x", maxSecretBytes)
	for _, test := range []struct{ input, want, note, refusal string }{
		{input: "tiger\n", want: "tiger"},
		{input: "tiger\r\n", want: "tiger"},
		{input: "tiger\r", want: "tiger", note: "carriage return"},
		{input: "\ufefftiger\r\n", want: "tiger", note: "byte-order mark"},
		{input: "\xff\xfe\xfc\x00\r\x00\n\x00", want: "ü", note: "UTF-16"},
		{input: "\xfe\xff" + strings.Repeat("\x00x", maxSecretBytes), want: longest, note: "UTF-16"},
		{input: "a\r\nb\r\n", want: "a\nb", note: "CRLF"},
		{input: "a\r\nb", want: "a\r\nb", note: "carriage returns"},
		{input: "\xff\r\nb\r\n", want: "\xff\r\nb", note: "not UTF-8"},
		{input: "tiger\n\n", want: "tiger\n", note: "empty line"},
		{input: `"tiger"`, want: `"tiger"`, note: "quotes"},
		{input: "-n tiger\n", want: "-n tiger", note: "echo"},
		{input: "a\u200b", want: "a\u200b", note: "invisible"},
		{input: "gr?n\r\n", want: "gr?n", note: "PowerShell"},
		{input: "\n", note: "is empty"},
		{input: "tiger \r\n", refusal: "cmd.exe"},
		{input: "\"tiger\"\r\n", refusal: "cmd.exe"},
		{input: "ECHO is on.\r\n", refusal: "cmd.exe"},
		{input: "a\x00b\x00", refusal: "NUL"},
		{input: "\xff\xfea", refusal: "damaged"},
		{input: longest + "x", refusal: "64 KiB"},
	} {
		got, notes, err := parseSecret(test.input)
		if (err == nil) != (test.refusal == "") || err != nil && !strings.Contains(err.Error(), test.refusal) {
			t.Errorf("%.20q: the error is %v, want %q", test.input, err, test.refusal)
		}
		note := strings.Join(notes, "\n")
		if got != test.want || !strings.Contains(note, test.note) || (note == "") != (test.note == "") {
			t.Errorf("%.20q: got %.20q and %q, want %.20q and %q", test.input, got, note, test.want, test.note)
		}
	}
}
