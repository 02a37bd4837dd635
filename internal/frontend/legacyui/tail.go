package legacyui

import (
	"fmt"
	"net/http"
	"strconv"
	"strings"

	"github.com/supvisors/supvisors/rpc"
)

// minTail and maxTail bound the number of log bytes on the tail page. There is a maximum because the page is
// built in memory.
const (
	minTail = 1024
	maxTail = 4 << 20
)

// tailPage shows the end of a log.
type tailPage struct {
	Name    string
	Text    string
	Refresh string // URL of the refresh link; empty if no process was named
}

// tail serves the end of the stdout log of a process.
func (p *Pages) tail(w http.ResponseWriter, r *http.Request) {
	name := field(r, "processname")
	if name == "" {
		p.show(w, http.StatusOK, tailPage{Name: "None", Text: "No process name found"})
		return
	}
	limit := p.TailLimit
	if text := field(r, "limit"); text != "" {
		limit, _ = strconv.Atoi(text) // invalid input yields 0; overflow yields the largest int
	}
	limit = max(limit, minTail)
	text, err := p.readLogTail(r, name, min(limit, maxTail))
	switch {
	case err != nil && rpc.AsFault(err).Code == rpc.Forbidden:
		p.fail(w, http.StatusForbidden, rpc.AsFault(err).Text)
		return
	case err != nil:
		p.sendBusy(w, err)
		return
	}
	p.show(w, http.StatusOK, tailPage{
		Name: name, Text: text,
		Refresh: fmt.Sprintf("tail.html?processname=%s&limit=%d", quote(name), limit),
	})
}

// readLogTail returns the end of the log, or a message to show instead. It fails if the daemon is busy or the
// user lacks permission.
func (p *Pages) readLogTail(r *http.Request, name string, limit int) (string, error) {
	value, err := p.Table.Call(r.Context(), "supervisor.readProcessStdoutLog", []any{name, -limit, 0})
	switch {
	case err == nil:
		text, _ := value.(string)
		return strings.ToValidUTF8(text, "\uFFFD"), nil // the first character may be cut
	case rpc.AsFault(err).Code == rpc.NoFile:
		return "No file for " + name, nil
	case rpc.AsFault(err).Code == rpc.Busy, rpc.AsFault(err).Code == rpc.Forbidden:
		return "", err
	}
	return "ERROR: " + faultMessage(err), nil
}
