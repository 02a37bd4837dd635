package process

import (
	"strings"
	"testing"
)

func TestParseServices(t *testing.T) {
	for _, c := range []struct {
		text  string
		port  int
		want  string
		wrong string
	}{
		{text: "web:80, shop-db:5432,\nweb:80,", want: "web:80,shop-db:5432"},
		{text: "a1\nb:2", port: 8000, want: "a1:8000,b:2"},
		{text: ""},
		{text: "web", wrong: "write web:PORT"},
		{text: "Web:80", wrong: "lower-case"},
		{text: "a_b:80", wrong: "lower-case"},
		{text: strings.Repeat("a", 64) + ":80", wrong: "1 to 63"},
		{text: "web:+80", wrong: "is not a port"},
		{text: "web:65536", wrong: "is not a port"},
		{text: "web:", port: 8000, wrong: "is not a port"},
	} {
		all, err := ParseServices(c.text, c.port)
		if (err != nil) != (c.wrong != "") || err != nil && !strings.Contains(err.Error(), c.wrong) ||
			JoinServices(all) != c.want {
			t.Errorf("%q: %v, %v", c.text, all, err)
		}
	}
}
