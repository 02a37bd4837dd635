package e2e

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/daemontest"
)

// TestRefusalsAreCounted floods a port without a valid login. The audit trail must stay short, count the
// refused requests, and still name a user whose call was refused during the flood.
func TestRefusalsAreCounted(t *testing.T) {
	t.Parallel()
	h := daemontest.NewHost(t)
	conf := strings.Replace(basics, "[supervisord]\n", "[supervisord]\naudit=true\n", 1)
	h.Write("conf", conf+"[user:sam]\npassword=pw\nrole=read\n"+idle)
	d := h.Start()
	url := h.URL() + "/supervisor/stopProcess/idle"
	for i := range 120 {
		send(t, nil, http.MethodPost, url, "Authorization", fmt.Sprintf("token:svt_%d", i))
	}
	send(t, nil, http.MethodPost, url, "Authorization", "sam:pw")
	d.Stop()
	trail := h.Read("pid.state/audit.jsonl")
	if got := strings.Count(trail, `"kind":"refused"`); got > 4 {
		t.Errorf("got %d records of refusals, want at most 4", got)
	}
	for _, want := range []string{"more requests were refused", "supervisor.stopProcess idle by sam"} {
		if !strings.Contains(trail, want) {
			t.Errorf("got the trail\n%s\nwant %q in it", trail, want)
		}
	}
}
