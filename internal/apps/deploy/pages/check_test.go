package pages

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/process/domain"
)

// A pageScript returns the status of a page at a time of the test. With 0, the request hangs.
type pageScript func(time.Duration) int

func steadyPage(status int) pageScript { return changingPage(status, 0, status) }

func changingPage(before int, second time.Duration, after int) pageScript {
	return func(now time.Duration) int {
		if now < second*time.Second {
			return before
		}
		return after
	}
}

func newScriptedCheck(ctx context.Context, old, next pageScript) *pageCheck {
	began := time.Now()
	c := &pageCheck{}
	c.askOld = func(context.Context) (s rollout.PageSeries) {
		for old != nil && !s.IsBad() && !s.Works() {
			s = s.With(rollout.PageResponse{Status: old(time.Since(began))})
		}
		return s
	}
	c.askNew = func(ctx context.Context) rollout.PageResponse {
		status := next(time.Since(began))
		if status == 0 {
			ctx, cancel := context.WithTimeout(ctx, pageTimeout)
			defer cancel()
			<-ctx.Done()
		}
		return rollout.PageResponse{Status: status}
	}
	c.Old = c.askOld(ctx)
	return c
}

func TestPageAtStart(t *testing.T) {
	good, bad := steadyPage(200), steadyPage(500)
	for name, test := range map[string]struct {
		old, next    pageScript
		readyTimeout time.Duration
		seconds      int
		fails        bool
	}{
		"good":            {old: good, next: good},
		"login":           {old: good, next: steadyPage(401)},
		"redirect":        {old: good, next: steadyPage(302)},
		"missing":         {old: good, next: steadyPage(404)},
		"slow start":      {old: good, next: changingPage(502, 25, 200), seconds: 25},
		"slower start":    {old: good, next: changingPage(502, 50, 200), readyTimeout: time.Minute, seconds: 50},
		"always bad":      {old: bad, next: steadyPage(0)},
		"outage begins":   {old: changingPage(200, 1, 500), next: bad, seconds: 30},
		"first is bad":    {next: bad, seconds: 5},
		"first hangs":     {next: steadyPage(0), readyTimeout: time.Minute, seconds: 5},
		"bad":             {old: good, next: bad, seconds: 30, fails: true},
		"unaccepted host": {old: steadyPage(404), next: steadyPage(400), readyTimeout: time.Second, seconds: 1, fails: true},
		"hangs":           {old: good, next: steadyPage(0), seconds: 54, fails: true},
	} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			g := pageGate{pageCheck: newScriptedCheck(t.Context(), test.old, test.next)}
			g.successorWait = cmp.Or(test.readyTimeout, rollout.DefaultPageWait)
			if !g.Old.IsBad() {
				g.loneWait = rollout.ShortPageWait
			}
			got := g.awaitStart(t.Context())
			if took := time.Since(began); got.HasFailed != test.fails || int(took.Seconds()) != test.seconds {
				t.Errorf("%s: got %v after %v, want failure %v after %d s", name, got, took, test.fails, test.seconds)
			}
		})
	}
}

// TestGateOutsideCommands lists the seconds at which a replica that has started by itself gains or loses its visitors.
func TestGateOutsideCommands(t *testing.T) {
	good, bad := steadyPage(200), steadyPage(500)
	for name, test := range map[string]struct {
		sibling, next pageScript
		want          string
	}{
		"good":          {sibling: good, next: good, want: "0s serves"},
		"all bad":       {sibling: bad, next: bad, want: "5s serves"},
		"bad":           {sibling: good, next: bad, want: "5s withheld"},
		"hangs":         {sibling: good, next: steadyPage(0), want: "5s withheld"},
		"warms up":      {sibling: good, next: changingPage(503, 20, 200), want: "5s withheld, 20s serves"},
		"sibling fails": {sibling: changingPage(200, 10, 500), next: bad, want: "5s withheld, 10s serves"},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
			defer cancel()
			began := time.Now()
			g := pageGate{pageCheck: newScriptedCheck(ctx, nil, test.next), loneWait: rollout.ShortPageWait}
			g.askSiblings = func(context.Context) *rollout.PageResponse {
				if response := (rollout.PageResponse{Status: test.sibling(time.Since(began))}); response.IsGood() {
					return &response
				}
				return nil
			}
			var changes []string
			report := func(gate process.Gate) {
				state := "serves"
				if gate.IsWithheld {
					state = "withheld"
				}
				changes = append(changes, fmt.Sprint(time.Since(began), " ", state))
			}
			first := g.awaitStart(ctx)
			report(first)
			g.watch(ctx, first, report)
			if got := strings.Join(changes, ", "); got != test.want || first.HasFailed {
				t.Errorf("%s: got %s from %+v, want %s", name, got, first, test.want)
			}
		})
	}
}

func TestPageAtEndOfSoak(t *testing.T) {
	good, bad := steadyPage(200), steadyPage(500)
	for name, test := range map[string]struct {
		old, next    pageScript
		fails, warns bool
	}{
		"good":           {old: good, next: good},
		"four bad":       {old: good, next: changingPage(500, 4, 200)},
		"always missing": {old: steadyPage(404), next: steadyPage(404)},
		"now forbidden":  {old: good, next: steadyPage(403), warns: true},
		"now a login":    {old: good, next: steadyPage(401), warns: true},
		"always a login": {old: steadyPage(401), next: steadyPage(401)},
		"always bad":     {old: bad, next: bad, warns: true},
		"outage begins":  {old: changingPage(200, 1, 500), next: bad, warns: true},
		"old is unknown": {next: bad, warns: true},
		"bad":            {old: good, next: bad, fails: true},
		"hangs":          {old: good, next: steadyPage(0), fails: true},
	} {
		synctest.Test(t, func(t *testing.T) {
			c := newScriptedCheck(t.Context(), test.old, test.next)
			err := c.conclude(t.Context())
			notes := c.Notes()
			warns := err == nil && len(notes) > 0 && strings.HasPrefix(notes[0].Text, "warning: ")
			if (err != nil) != test.fails || warns != test.warns {
				t.Errorf("%s: got %v with the notes %v", name, err, notes)
			}
		})
	}
}

func TestOnlyABetterOldVersionCausesRollback(t *testing.T) {
	bad, closed, recovering := steadyPage(500), steadyPage(503), changingPage(500, 20, 200)
	for name, test := range map[string]struct {
		old, next pageScript
		fails     bool
	}{
		"only the old fails":   {old: bad, next: steadyPage(200)},
		"brief outage":         {old: recovering, next: recovering},
		"maintenance":          {old: closed, next: closed},
		"maintenance begins":   {old: changingPage(200, 1, 503), next: closed},
		"both fail":            {old: bad, next: bad},
		"old has crashed":      {next: bad},
		"only the old has 503": {old: closed, next: bad},
		"only the new has 503": {old: bad, next: closed},
		"the old serves":       {old: steadyPage(200), next: closed, fails: true},
	} {
		synctest.Test(t, func(t *testing.T) {
			newCheck := func() *pageCheck { return newScriptedCheck(t.Context(), test.old, test.next) }
			g := pageGate{pageCheck: newCheck(), successorWait: rollout.DefaultPageWait}
			if got := g.awaitStart(t.Context()); got.HasFailed != test.fails {
				t.Errorf("%s: got the gate %+v", name, got)
			}
			if err := newCheck().conclude(t.Context()); (err != nil) != test.fails {
				t.Errorf("%s: got %v at the end of the soak", name, err)
			}
		})
	}
}

func TestPageRequestLooksLikeAVisit(t *testing.T) {
	entry := domain.Entry{Name: "shop.test", Path: "/api"}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if got := r.Header.Get("X-Forwarded-Proto") + "://" + r.Host + r.RequestURI; got != entry.URL() {
			t.Errorf("the replica was asked for %s", got)
		}
		http.Redirect(w, r, "/login", http.StatusFound)
		_, _ = io.WriteString(w, "a body that never ends")
		w.(http.Flusher).Flush()
		<-r.Context().Done()
	}))
	defer server.Close()
	spec := &process.Spec{Replica: &process.Replica{Port: server.Listener.Addr().(*net.TCPAddr).Port}}
	spec.RequestTimeout = time.Hour
	if got := fetchPage(t.Context(), spec, entry, time.Hour); got.Status != http.StatusFound {
		t.Errorf("got %v, want the redirect", got)
	}
}
