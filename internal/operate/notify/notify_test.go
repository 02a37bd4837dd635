package notify

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/lib/secret"
	statedir "github.com/supvisors/supvisors/internal/state"
	"github.com/supvisors/supvisors/internal/state/history"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/supervisortest"
	"github.com/supvisors/supvisors/internal/testutil/wait"
)

func TestMain(m *testing.M) { supervisortest.Main(m, nil) }

func TestWants(t *testing.T) {
	w := &recordFilter{
		when: []string{config.NotifyFatal, config.NotifyFlapping, config.NotifyRecovered,
			config.NotifyNodeLost},
		names:        []string{"web:*", "db"},
		activeAlarms: map[string]string{},
	}
	for i, tt := range []struct {
		r    history.Record
		want bool
	}{
		{history.Record{Kind: history.Process, Name: "db", State: "RUNNING"}, false},
		{history.Record{Kind: history.Process, Name: "db", State: "FATAL", Alarm: config.NotifyFatal}, true},
		{history.Record{Kind: history.Process, Name: "other", State: "FATAL", Alarm: config.NotifyFatal}, false},
		{history.Record{Kind: history.Process, Name: "db", State: "STARTING"}, false},
		{history.Record{Kind: history.Process, Name: "db", State: "RUNNING"}, true},
		{history.Record{Kind: history.Process, Name: "db", State: "RUNNING"}, false},
		{history.Record{Kind: history.Process, Name: "web:1", State: "STARTING", Alarm: config.NotifyFlapping}, true},
		{history.Record{Kind: history.Process, Name: "web:1", State: "RUNNING", Alarm: config.NotifyFlapping}, false},
		{history.Record{Kind: history.Process, Name: "web:1", State: "EXITED", Alarm: config.NotifyExited}, false},
		{history.Record{Kind: history.Process, Name: "web:1", State: "RUNNING"}, true},
		{history.Record{Kind: history.Master, Name: "n2", State: "FAILED", Alarm: config.NotifyNodeLost}, true},
		{history.Record{Kind: history.Refused, Alarm: config.NotifyRefused}, false},
		{history.Record{Kind: history.Command}, false},
	} {
		if got := w.wants(&tt.r); got != tt.want {
			t.Errorf("%d: %+v: %v", i, tt.r, got)
		}
	}
}

// node holds the state that survives a restart of the daemon.
type node struct {
	history *history.Log
	state   *statedir.Folder
}

// newNode returns a node n1 whose history is stored in dir, or in memory if dir is "".
func newNode(t *testing.T, dir string) *node {
	t.Helper()
	h, err := history.Open(dir, history.Limits{}, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(h.Close)
	h.SetNode("n1")
	state, err := statedir.OpenFolder(filepath.Join(t.TempDir(), "state"))
	if err != nil {
		t.Fatal(err)
	}
	return &node{h, state}
}

// run runs the Part with one receiver, and returns a function that stops it.
func (n *node) run(t *testing.T, c config.Notify) (end func()) {
	t.Helper()
	if c.Name = "ops"; c.When == nil {
		c.When = []string{config.NotifyFatal}
	}
	s := supervisortest.New(t, "",
		func(s *supervisortest.Supervisor, _ *supervisor.Deps) { s.Started.Notify = []config.Notify{c} })
	p := NewPart(Deps{
		Env:        &base.Env{Config: s.Started, Log: s.Log},
		Hooks:      &base.Hooks{},
		Scheduler:  noReplicas{},
		Supervisor: s.Supervisor,
		Children:   supervisortest.Children(t),
		State:      n.state,
		History:    n.history,
	})
	if err := p.Open(); err != nil {
		t.Fatal(err)
	}
	done := make(chan struct{})
	ctx, cancel := context.WithCancel(t.Context())
	go func() { p.Run(ctx); close(done) }()
	return func() {
		cancel()
		<-done
	}
}

// webhook is a fake HTTP receiver. It can be set to respond with an error status.
type webhook struct {
	*httptest.Server
	status  atomic.Int32
	got     chan message
	refused chan message
}

func newReceiver(t *testing.T) *webhook {
	r := &webhook{got: make(chan message, 10), refused: make(chan message, 10)}
	r.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, q *http.Request) {
		var m message
		if err := json.NewDecoder(q.Body).Decode(&m); err != nil {
			t.Error(err)
		}
		if status := int(r.status.Load()); status != 0 {
			w.Header().Set("Location", "/elsewhere")
			w.WriteHeader(status)
			r.refused <- m
			return
		}
		r.got <- m
	}))
	t.Cleanup(r.Close)
	return r
}

func fatal(name string) history.Record {
	return history.Record{
		Kind:  history.Process,
		Name:  name,
		State: "FATAL",
		Alarm: config.NotifyFatal,
		Text:  name + " is FATAL",
	}
}

// TestAddress checks that events which occur while the receiver or the daemon is down are sent later in one
// message, even before the first delivery.
func TestAddress(t *testing.T) {
	n, r := newNode(t, filepath.Join(t.TempDir(), "history")), newReceiver(t)
	r.status.Store(http.StatusServiceUnavailable)
	end := n.run(t, config.Notify{URL: secret.URL(r.URL)})
	n.history.Add(fatal("a"))
	<-r.refused
	end()
	n.history.Add(fatal("b"))
	r.status.Store(0)
	end = n.run(t, config.Notify{URL: secret.URL(r.URL)})
	defer end()
	if m := <-r.got; m.Text != "n1: 2 events\na is FATAL\nb is FATAL" || len(m.Events) != 2 {
		t.Errorf("got %+v", m)
	}
	n.history.Add(fatal("c"))
	if m := <-r.got; m.Text != "n1: c is FATAL" || m.Node != "n1" {
		t.Errorf("got %+v", m)
	}
}

// TestRecoveredLater checks that a restarted daemon remembers the alarms it has sent. State files of earlier
// releases lack them.
func TestRecoveredLater(t *testing.T) {
	n, r := newNode(t, filepath.Join(t.TempDir(), "history")), newReceiver(t)
	n.history.Add(fatal("old"))
	n.history.Add(fatal("a"))
	if err := n.state.Write(stateFile, []byte(`{"told": {"ops": 1, "gone": 1}, "version": 1}`)); err != nil {
		t.Fatal(err)
	}
	c := config.Notify{URL: secret.URL(r.URL), When: []string{config.NotifyFatal, config.NotifyRecovered}}
	end := n.run(t, c)
	if m := <-r.got; m.Text != "n1: a is FATAL" {
		t.Errorf("got %+v", m)
	}
	// The receiver gets the message a moment before the state is saved.
	wait.UntilNoProblem(t, time.Minute, "the state is saved", func() string {
		var kept state
		if err := n.state.Load(stateFile, &kept); err != nil {
			t.Fatal(err)
		}
		if kept.LastRecord["ops"] == 2 && kept.Alarms["ops"]["a"] != "" && len(kept.LastRecord) == 1 {
			return ""
		}
		return fmt.Sprintf("the disk has %+v", kept)
	})
	end()
	n.history.Add(history.Record{Kind: history.Process, Name: "a", State: "RUNNING", Text: "a is RUNNING"})
	defer n.run(t, c)()
	if m := <-r.got; m.Text != "n1: a is RUNNING" {
		t.Errorf("got %+v", m)
	}
}

// TestMemory checks that notifications work without a state directory on disk.
func TestMemory(t *testing.T) {
	n, r := newNode(t, ""), newReceiver(t)
	defer n.run(t, config.Notify{URL: secret.URL(r.URL)})()
	n.history.Add(fatal("a"))
	if m := <-r.got; m.Text != "n1: a is FATAL" {
		t.Errorf("got %+v", m)
	}
}

// TestRefusedMessage checks that a permanently rejected message does not block the next message.
func TestRefusedMessage(t *testing.T) {
	n, r := newNode(t, filepath.Join(t.TempDir(), "history")), newReceiver(t)
	defer n.run(t, config.Notify{URL: secret.URL(r.URL)})()
	r.status.Store(http.StatusBadRequest)
	n.history.Add(fatal("a"))
	<-r.refused
	r.status.Store(0)
	n.history.Add(fatal("b"))
	if m := <-r.got; m.Text != "n1: b is FATAL" {
		t.Errorf("got %+v", m)
	}
}

func TestAnswers(t *testing.T) {
	r := newReceiver(t)
	for status, drops := range map[int]bool{
		301: false,
		302: false,
		303: false,
		307: false,
		400: true,
		404: true,
		408: false,
		413: true,
		429: false,
		500: false,
		503: false,
	} {
		r.status.Store(int32(status))
		err := post(t.Context(), secret.URL(r.URL), message{Text: "a"})
		for range len(r.refused) { // A 307 redirect is followed.
			<-r.refused
		}
		if err == nil || isRefusal(err) != drops || !strings.Contains(err.Error(), fmt.Sprint("it responded with ", status)) {
			t.Errorf("%d: %v, refused %v", status, err, isRefusal(err))
		}
	}
	moved := httptest.NewServer(http.RedirectHandler(r.URL, http.StatusTemporaryRedirect))
	defer moved.Close()
	r.status.Store(0)
	if err := post(t.Context(), secret.URL(moved.URL), message{Text: "a"}); err != nil || (<-r.got).Text != "a" {
		t.Errorf("a redirect that repeats the POST: %v", err)
	}
}

// TestBacklog adds a record and tries to send in each step. The receiver is either down, or fails for messages
// that contain "poison".
func TestBacklog(t *testing.T) {
	var told []string
	away := false
	texts := func(b batch) string {
		var all []string
		for _, r := range b.records {
			all = append(all, r.Text)
		}
		return strings.Join(all, "+")
	}
	b := &backlog{
		deliver: func(b batch) error {
			if away || strings.Contains(texts(b), "poison") {
				return errors.New("exit status 1")
			}
			told = append(told, texts(b))
			return nil
		},
		drop: func(b batch, _ error) { told = append(told, "dropped "+texts(b)) },
	}
	for _, step := range []struct {
		text string
		away bool
		want string
	}{
		{"a", false, "a"},
		{"b", true, ""},
		{"c", true, ""},
		{"d", false, "b+c+d"},
		{"poison", false, ""},
		{"", false, ""},
		// It is still unknown whether the message or the receiver causes the failure.
		{"e", true, ""},
		{"f", false, "f"},
		{"g", false, "g"},
		{"h", false, "h, dropped poison+e"},
		{"i", false, "i"},
	} {
		told, away = nil, step.away
		if step.text != "" {
			b.fresh.add(history.Record{Text: step.text})
		}
		err := b.send()
		isDone := step.want != "" && step.text != "f" && step.text != "g" // The poison is kept until h.
		if got := strings.Join(told, ", "); got != step.want || (err == nil) != isDone || b.empty() != (err == nil) {
			t.Errorf("%s: told %q, %v, want %q", step.text, got, err, step.want)
		}
	}
}

func TestCommand(t *testing.T) {
	n := newNode(t, filepath.Join(t.TempDir(), "history"))
	pipe := filepath.Join(t.TempDir(), "pipe")
	if err := unix.Mkfifo(pipe, 0o600); err != nil {
		t.Fatal(err)
	}
	defer n.run(t, config.Notify{Command: fmt.Sprintf(`sh -c '{ cat; echo "$SUPVISORS_NODE"; } > "%s"'`, pipe)})()
	n.history.Add(fatal("a;<b>"))
	f, err := os.Open(pipe)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	if text, err := io.ReadAll(f); err != nil || string(text) != "n1: a;<b> is FATAL\nn1\n" {
		t.Errorf("%q, %v", text, err)
	}
}

func TestCommandReadsJSON(t *testing.T) {
	n := newNode(t, filepath.Join(t.TempDir(), "history"))
	pipe := filepath.Join(t.TempDir(), "pipe")
	if err := unix.Mkfifo(pipe, 0o600); err != nil {
		t.Fatal(err)
	}
	defer n.run(t, config.Notify{Command: fmt.Sprintf(`sh -c 'cat "$SUPVISORS_JSON_FILE" > "%s"'`, pipe)})()
	n.history.Add(fatal("web"))
	data, err := os.ReadFile(pipe)
	if err != nil {
		t.Fatal(err)
	}
	var m message
	if err := json.Unmarshal(data, &m); err != nil || m.Node != "n1" || len(m.Events) != 1 || m.Events[0].Name != "web" {
		t.Errorf("got %s and the error %v, want the body of a webhook", data, err)
	}
}

// TestLongMessage checks that a message lists the events that fit and counts the rest, because chat services
// reject long texts.
func TestLongMessage(t *testing.T) {
	for _, tt := range []struct {
		records, length, told int
	}{{1, 3000, 1}, {2, 3000, 1}, {70, 1, 50}, {70, 100, 18}} {
		var b batch
		for range tt.records {
			b.add(history.Record{Text: strings.Repeat("&", tt.length)})
		}
		m := newMessage("n1", b, plainFormat)
		lines := strings.Split(m.Text, "\n")
		if tt.records > 1 {
			if want := fmt.Sprintf("n1: %d events", tt.records); lines[0] != want {
				t.Errorf("begins with %q, want %q", lines[0], want)
			}
			lines = lines[1:]
		}
		if left := tt.records - tt.told; left > 0 {
			if want := fmt.Sprintf("and %d more: supervisorctl history", left); lines[len(lines)-1] != want {
				t.Errorf("%d of %d characters: ends with %q, want %q", tt.records, tt.length, lines[len(lines)-1], want)
			}
			lines = lines[:len(lines)-1]
		}
		if escaped := newMessage("n1", b, chatFormat).Text; len(lines) != tt.told ||
			max(len(m.Text), len(escaped)) > maxText {
			t.Errorf("%d of %d characters: tells %d in %d bytes, %d for a chat", tt.records, tt.length, len(lines),
				len(m.Text), len(escaped))
		}
	}
}

// TestChatText checks that a login name can neither mention chat users nor add a line.
func TestChatText(t *testing.T) {
	for text, want := range map[string]string{
		"by <!channel> & co":         "by &lt;!channel&gt; &amp; co",
		"by @Everyone, @here, @all":  "by @\u200bEveryone, @\u200bhere, @\u200ball",
		"by ops@example.com, @alles": "by ops@example.com, @alles",
		"by x\nn1: db is FATAL":      "by x n1: db is FATAL",
	} {
		if got := chatText(text); got != want {
			t.Errorf("%q: %q, want %q", text, got, want)
		}
	}
}
