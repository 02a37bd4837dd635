package e2e

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
)

// TestRefusalsAreCounted floods a port without a valid login. The audit trail must stay short, count the
// refused requests, and still name a user whose call was refused during the flood.
func TestRefusalsAreCounted(t *testing.T) {
	t.Parallel()
	p := newPlace(t)
	conf := strings.Replace(basics, "[supervisord]\n", "[supervisord]\naudit=true\n", 1)
	p.write("conf", conf+"[user:sam]\npassword=pw\nrole=read\n"+idle)
	d := p.start()
	url := "http://127.0.0.1:" + p.port + "/supervisor/stopProcess/idle"
	for i := range 120 {
		send(t, nil, http.MethodPost, url, "Authorization", fmt.Sprintf("token:svt_%d", i))
	}
	send(t, nil, http.MethodPost, url, "Authorization", "sam:pw")
	d.stop()
	trail := p.read("pid.state/audit.jsonl")
	if got := strings.Count(trail, `"kind":"refused"`); got > 4 {
		t.Errorf("got %d records of refusals, want at most 4", got)
	}
	for _, want := range []string{"more requests were refused", "supervisor.stopProcess idle by sam"} {
		if !strings.Contains(trail, want) {
			t.Errorf("got the trail\n%s\nwant %q in it", trail, want)
		}
	}
}
