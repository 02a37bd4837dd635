package ctl

import (
	"io"
	"net/http"
	"strings"
	"testing"
)

func TestJSONHasExactlyTheMembersThatWereSent(t *testing.T) {
	const object = `{"state": "ok", "later": [1]}`
	for sent, lines := range map[string][]string{
		object: {"fleet", "releases"},
		"[" + object + "]": {
			"apps", "crashes", "doctor", "drain n1", "plan", "rebalance", "scale web=2", "secret list shop", "services",
			"token list",
		},
	} {
		url := deployServer(t, func(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, sent) })
		for _, line := range lines {
			if got := runWith(t, "", strings.Fields("-s "+url+" "+line+" -o json")...); got.out != sent+"\n" {
				t.Errorf("%s: got %+v, want %s", line, got, sent)
			}
		}
	}
}
