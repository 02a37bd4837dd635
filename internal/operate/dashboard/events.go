package dashboard

import (
	"cmp"
	"encoding/csv"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/cluster/node"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/lib/pattern"
	"github.com/supvisors/supvisors/internal/lib/timespec"
	"github.com/supvisors/supvisors/internal/process"
	records "github.com/supvisors/supvisors/internal/state/history"
	"github.com/supvisors/supvisors/rpc"
)

// entryFilter selects the entries of the history page and its exports. An empty field matches everything.
type entryFilter struct {
	words                  []string // lower case; each must occur in the text, user or process
	kind, node, app, login string
	level                  int
	names                  string // a pattern that matches process names
	since, until           time.Time
	keep                   func(*Entry) bool
}

var levels = []string{"info", "good", "warn", "bad"}

func (d *Dashboard) parseFilter(q url.Values) (f *entryFilter, err error) {
	f = &entryFilter{
		words: strings.Fields(strings.ToLower(q.Get("q"))),
		kind:  q.Get("kind"),
		node:  q.Get("node"),
		app:   q.Get("app"),
		login: q.Get("by"),
		level: slices.Index(levels, cmp.Or(q.Get("level"), "info")),
	}
	if f.level < 0 {
		return nil, fmt.Errorf("level: %q is not one of %s", q.Get("level"), strings.Join(levels, ", "))
	}
	// An unknown node name is kept as it is, because the node may have been removed from the cluster.
	if id, ok := d.identifier(f.node); ok && f.node != "" {
		f.node = id
	}
	if f.kind == "configuration" {
		f.kind = string(records.Config)
	}
	switch name := cmp.Or(q.Get("name"), q.Get("process")); {
	case name == "":
	case d.current().Process(process.ParseNamespec(name)) != nil:
		f.names = pattern.Exact(process.ParseNamespec(name).String())
	case pattern.Is(name):
		f.names = name
	default:
		f.names = "*" + name + "*"
	}
	for name, end := range map[string]*time.Time{"since": &f.since, "until": &f.until} {
		if text := q.Get(name); text != "" {
			*end, err = timespec.ParseEnd(text, time.Time{}, time.Now())
			if err != nil {
				return nil, fmt.Errorf("%s: %w", name, err)
			}
		}
	}
	return f, nil
}

func (f *entryFilter) passes(e *Entry) bool {
	if f.keep != nil && !f.keep(e) {
		return false
	}
	is := func(want, value string) bool { return want == "" || want == value }
	text := strings.ToLower(e.Text + " " + e.User + " " + e.Process)
	return is(f.kind, e.Kind) && is(f.node, e.Node) && is(f.app, e.App) &&
		(f.login == "" || caller.HasName(e.Login, f.login)) &&
		slices.Index(levels, e.Level) >= f.level &&
		(f.names == "" || e.Process != "" && pattern.List(pattern.ExpandGroup(f.names)).Has(e.Process)) &&
		e.Time >= node.Wall(f.since) && (f.until.IsZero() || e.Time <= node.Wall(f.until)) &&
		!slices.ContainsFunc(f.words, func(word string) bool { return !strings.Contains(text, word) })
}

// historyOptions returns options for ops.history that keep the nodes from sending records that cannot match the
// filter.
func (f *entryFilter) historyOptions(until time.Time, n int) rpc.Map {
	options := rpc.Map{{Name: "n", Value: n}, {Name: "by", Value: f.login}}
	if f.names != "" || f.app != "" {
		options = append(options, rpc.Member{
			Name:  "names",
			Value: []any{cmp.Or(f.names, "*"+pattern.Quote(f.app)+"*")},
		})
	}
	for name, end := range map[string]time.Time{"since": f.since, "until": until} {
		if !end.IsZero() {
			options = append(options, rpc.Member{Name: name, Value: records.FormatTime(end)})
		}
	}
	return options
}

// serveMoments responds with the history entries that match the query, oldest first. Without a limit it sends
// all of them.
func (d *Dashboard) serveMoments(w http.ResponseWriter, r *http.Request) {
	q := r.URL.Query()
	limit, err := strconv.Atoi(cmp.Or(q.Get("limit"), "0"))
	if err != nil || q.Has("limit") && limit < 1 {
		writeError(w, http.StatusBadRequest, fmt.Sprintf("limit: %q is not a number of entries", q.Get("limit")))
		return
	}
	f, err := d.parseFilter(q)
	if err != nil {
		writeError(w, http.StatusBadRequest, err.Error())
		return
	}
	found, err := d.timeline(r.Context(), f, limit)
	switch {
	case err != nil:
		writeError(w, http.StatusBadGateway, faultText(err))
	case q.Get("format") == "csv":
		sendCSV(w, found)
	default:
		writeJSON(w, http.StatusOK, struct {
			Moments []Entry `json:"moments"`
		}{Moments: found})
	}
}

func sendCSV(w http.ResponseWriter, entries []Entry) {
	h := w.Header()
	h.Set("Content-Type", "text/csv; charset=utf-8")
	h.Set("Content-Disposition", `attachment; filename="history.csv"`)
	out := csv.NewWriter(w)
	out.Write([]string{"id", "time", "kind", "level", "text", "node", "application", "process", "user"})
	for _, m := range entries {
		out.Write([]string{strconv.FormatUint(m.ID, 10),
			time.UnixMicro(int64(m.Time * 1e6)).UTC().Format("2006-01-02T15:04:05.000Z"), m.Kind, m.Level,
			csvCell(m.Text), csvCell(m.Node), csvCell(m.App), csvCell(m.Process), csvCell(m.User)})
	}
	out.Flush() // fails only if the client has disconnected
}

// csvCell prevents CSV injection: it prefixes text that starts like a formula with an apostrophe.
func csvCell(text string) string {
	if strings.IndexAny(text, "=+-@\t\r") == 0 {
		return "'" + text
	}
	return text
}
