package legacyui

import (
	"fmt"
	"net/http"
	"strconv"
	"strings"

	"github.com/supvisors/supvisors/rpc"
)

// How much of a log the tail page shows, in bytes: at least, which is also what it shows when it is not told; and at most, since
// the whole page is held in memory.
const (
	minTail = 1024
	maxTail = 4 << 20
)

// tailPage is the end of a log.
type tailPage struct {
	Name    string
	Text    string
	Refresh string // none without a name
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
		limit, _ = strconv.Atoi(text) // what is no number is 0, and what is too large for one the largest
	}
	limit = max(limit, minTail)
	text, err := p.logEnd(r, name, min(limit, maxTail))
	switch {
	case err != nil && rpc.AsFault(err).Code == rpc.Forbidden:
		p.fail(w, http.StatusForbidden, rpc.AsFault(err).Text)
		return
	case err != nil:
		p.busy(w, err)
		return
	}
	p.show(w, http.StatusOK, tailPage{
		Name: name, Text: text,
		Refresh: fmt.Sprintf("tail.html?processname=%s&limit=%d", quote(name), limit),
	})
}

// logEnd is the end of the log, or what is said in its place. The error is that there is no room for it, or that the user may not see it.
func (p *Pages) logEnd(r *http.Request, name string, limit int) (string, error) {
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
	return "ERROR: " + unexpected(err), nil
}
