package login

import (
	"reflect"
	"testing"
)

var sample = Login{Nodes: []Node{{Name: "n1", Address: "[::1]:9001"}}, Trust: Trust{Authority: "ab"}, Token: "t"}

func TestParse(t *testing.T) {
	text := sample.Encode()
	if got, err := Parse(" " + text + "\r\n"); err != nil || !reflect.DeepEqual(got, sample) {
		t.Errorf("got %+v, %v", got, err)
	}
	for n := range len(text) {
		if _, err := Parse(text[:n]); err == nil {
			t.Errorf("the first %d bytes are accepted", n)
		}
	}
}

func TestPlainHTTPStaysOnLoopback(t *testing.T) {
	for address, want := range map[string]bool{
		"127.0.0.1:1": true, "[::1]:1": true, "localhost:1": true, "192.0.2.1:1": false, "localhost.example:1": false,
	} {
		if got := (Trust{PlainHTTP: true}).Allows(address); got != want {
			t.Errorf("Allows(%s) = %v", address, got)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add(sample.Encode())
	f.Fuzz(func(t *testing.T, text string) {
		l, err := Parse(text)
		if _, again := Parse(l.Encode()); err == nil && again != nil {
			t.Errorf("%+v cannot be read again: %v", l, again)
		}
	})
}
