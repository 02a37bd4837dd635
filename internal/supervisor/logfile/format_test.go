package logfile

import (
	"encoding/json"
	"strings"
	"testing"
	"time"
)

// A formatted line can be parsed back, whatever characters it contains.
func TestFormats(t *testing.T) {
	at := time.Date(2026, 12, 18, 11, 32, 7, 123456789, time.FixedZone("", 3600))
	of := Entry{Node: `n"1`, Name: "shop:web", Stream: "stderr", PID: 42}
	for text, object := range map[string]string{
		"":                      `""`,
		"plain <b> & 'x'":       `"plain <b> & 'x'"`,
		`say "hi" \o/`:          `"say \"hi\" \\o/"`,
		"\x1b[31mrot\x1b[0m\tü": `"\u001b[31mrot\u001b[0m\tü"`,
		"bad \xff":              "\"bad \ufffd\"",
	} {
		line := string(NewTimeFormat().Append([]byte("before\n"), at, []byte(text)))
		if want := "before\n2026-12-18T10:32:07.123456Z " + text + "\n"; line != want {
			t.Errorf("%q, want %q", line, want)
		}
		e, ok := new(EntryParser).Parse([]byte(strings.TrimSuffix(strings.TrimPrefix(line, "before\n"), "\n")))
		if want := (Entry{Time: at.UTC().Truncate(time.Microsecond), Text: text}); e != want || !ok {
			t.Errorf("%+v, want %+v", e, want)
		}

		line = string(NewJSONFormat(of).Append(nil, at, []byte(text)))
		want := `{"time":"2026-12-18T10:32:07.123456Z","node":"n\"1","name":"shop:web","stream":"stderr","pid":42,"text":` + object + "}\n"
		if line != want || !json.Valid([]byte(line)) {
			t.Errorf("%q, want %q", line, want)
		}
		e, ok = new(EntryParser).Parse([]byte(line))
		o := of
		o.Time, o.Text = at.UTC().Truncate(time.Microsecond), strings.ToValidUTF8(text, "\ufffd")
		if e != o || !ok {
			t.Errorf("%+v, want %+v", e, o)
		}
	}
	for _, line := range []string{"", "some words", `{"time":"2026-12-18T10:32:07.123456Z"}`,
		`{"time":"soon","stream":"stdout"}`, "2026-12-18T10:32:07.123456Z", "2026-12-18T10:32:77.123456Z x"} {
		if e, ok := new(EntryParser).Parse([]byte(line)); ok {
			t.Errorf("%q is %+v", line, e)
		}
	}
}
