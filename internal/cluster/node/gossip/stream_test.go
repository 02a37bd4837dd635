package gossip

import (
	"bufio"
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/supvisors/supvisors/internal/access/listener"
)

// streamTest is a fixture in which node 1 serves a log and node 2 follows it, on a memNet.
type streamTest struct {
	t       *testing.T
	net     *memNet
	node    *testNode
	events  *logServer
	server  *http.Server
	reports chan followerReport
	stop    context.CancelFunc
	wg      sync.WaitGroup
}

// streamBubble runs a test against a log with the epoch "A". If handler is not nil, it replaces the log server.
func streamBubble(t *testing.T, handler http.HandlerFunc, test func(*testing.T, *streamTest)) {
	synctest.Test(t, func(t *testing.T) {
		s := &streamTest{
			t:       t,
			net:     newMemNet(1, time.Millisecond, 0),
			reports: make(chan followerReport),
			stop:    func() {},
		}
		s.serve("A", handler)
		test(t, s)
		s.stop()
		s.server.Close()
		s.wg.Wait()
	})
}

// serve starts a new run of node 1 at 10.0.0.1, with the given epoch.
func (s *streamTest) serve(epoch string, handler http.Handler) {
	s.node = &testNode{state: &testState{}}
	s.node.log = NewLog(epoch, 0, s.node.state.snapshot)
	if f, ok := handler.(http.HandlerFunc); !ok || f == nil {
		allow := func(name string) bool { return name != "stranger" }
		keyring := NewKeyring("secret", testName(1))
		s.events = newLogServer(s.node.log, keyring, allow, discard())
		handler = keyring.RequireSignature(s.events, discard())
	}
	s.server = listener.NewServer(handler, discard())
	s.wg.Go(func() { s.server.Serve(s.net.listen(testAddr(1))) })
}

// follow starts a follower at the given log position.
func (s *streamTest) follow(keyring *Keyring, epoch string, next uint64) {
	cfg := Config{Keyring: keyring, Dial: s.net.dialer(testAddr(2).Addr())}
	f := newFollower(&cfg, testName(1), testName(1), epoch, next, s.reports)
	ctx, stop := context.WithCancel(s.t.Context())
	s.stop = stop
	s.wg.Go(func() { f.run(ctx) })
}

func (s *streamTest) trust() *Keyring { return NewKeyring("secret", testName(2)) }

// next returns the follower's next report as a string.
func (s *streamTest) next() string {
	return reportText((<-s.reports).message)
}

func reportText(what any) string {
	switch w := what.(type) {
	case streamUp:
		return "up " + w.epoch
	case streamDown:
		return "down: " + w.err.Error()
	case peerLeft:
		return "gone: " + w.reason.String()
	case streamData:
		if w.line.Snapshot {
			return fmt.Sprintf("snapshot %s %d", w.epoch, w.line.Seq)
		}
		return fmt.Sprintf("entry %s %d", w.epoch, w.line.Seq)
	}
	return fmt.Sprintf("unknown %T", what)
}

// expect checks the follower's next reports. A trailing asterisk in an expected string matches any suffix.
func (s *streamTest) expect(want ...string) {
	s.t.Helper()
	for i, w := range want {
		got := s.next()
		prefix, open := strings.CutSuffix(w, "*")
		if got != w && !(open && strings.HasPrefix(got, prefix)) {
			s.t.Fatalf("report %d is %q, expected %q", i, got, w)
		}
	}
}

// breakAll breaks all connections.
func (s *streamTest) breakAll() {
	s.net.mu.Lock()
	defer s.net.mu.Unlock()
	for c := range s.net.conns {
		if c.local == testAddr(1) {
			go c.Close()
		}
	}
}

func TestStreamBeginsWithASnapshotAndResumes(t *testing.T) {
	streamBubble(t, nil, func(t *testing.T, s *streamTest) {
		s.node.publish(t)
		s.follow(s.trust(), "", 0)
		s.expect("up A", "snapshot A 1")
		s.node.publish(t)
		s.expect("entry A 2")
		for range 3 {
			s.breakAll()
			s.expect("down: *")
			s.node.publish(t)
			s.node.publish(t)
			n := s.node.log.Head()
			s.expect("up A", fmt.Sprint("entry A ", n-1), fmt.Sprint("entry A ", n))
		}
	})
}

func TestStreamResumesAtRequestedPosition(t *testing.T) {
	for _, c := range []struct {
		epoch string
		next  uint64
		want  []string
	}{
		{"A", 3, []string{"up A", "entry A 3", "entry A 4"}},
		{"A", 5, []string{"up A", "entry A 5"}}, // Entry 5 is published later.
		{"A", 9, []string{"up A", "snapshot A 4"}},
		{"A", 0, []string{"up A", "snapshot A 4"}},
		{"B", 3, []string{"up A", "snapshot A 4"}},
	} {
		streamBubble(t, nil, func(t *testing.T, s *streamTest) {
			for range 4 {
				s.node.publish(t)
			}
			s.follow(s.trust(), c.epoch, c.next)
			time.AfterFunc(time.Minute, func() { s.node.publish(t) })
			s.expect(c.want...)
		})
	}
}

func TestOverflowOfTheRing(t *testing.T) {
	streamBubble(t, nil, func(t *testing.T, s *streamTest) {
		s.node.publish(t)
		s.follow(s.trust(), "", 0)
		s.expect("up A", "snapshot A 1")
		s.breakAll()
		s.expect("down: *")
		for range maxLogEntries + 1 {
			s.node.publish(t)
		}
		s.expect("up A", fmt.Sprint("snapshot A ", maxLogEntries+2))
		s.node.publish(t)
		s.expect(fmt.Sprint("entry A ", maxLogEntries+3))
	})
}

func TestRestartedPublisher(t *testing.T) {
	streamBubble(t, nil, func(t *testing.T, s *streamTest) {
		s.node.publish(t)
		s.follow(s.trust(), "", 0)
		s.expect("up A", "snapshot A 1")
		s.server.Close()
		s.serve("B", nil)
		s.expect("down: *", "up B", "snapshot B 0")
		s.node.publish(t)
		s.expect("entry B 1")
	})
}

func TestPublisherEnds(t *testing.T) {
	streamBubble(t, nil, func(t *testing.T, s *streamTest) {
		s.follow(s.trust(), "", 0)
		s.expect("up A", "snapshot A 0")
		s.node.publish(t)
		s.node.log.CloseWithGoodbye()
		s.expect("entry A 1", "down: "+errBye.Error(), "gone: it is shutting down")
		// The port is still open, so the next request gets status 410.
		s.expect("down: "+errBye.Error(), "gone: it is shutting down")
		s.server.Close()
		s.expect("down: *connection refused"[:6] + "*")
	})
	streamBubble(t, nil, func(t *testing.T, s *streamTest) {
		s.follow(s.trust(), "", 0)
		s.expect("up A", "snapshot A 0")
		startedAt := time.Now()
		s.net.kill(testAddr(1).Addr())
		s.expect("down: *", "gone: nothing listens on its port")
		if d := time.Since(startedAt); d > 200*time.Millisecond {
			t.Errorf("noticed after %v", d)
		}
		// The follower reports only once that the peer has left.
		s.expect("down: *", "down: *", "down: *")
		s.server.Close()
		s.serve("B", nil)
		s.expect("up B", "snapshot B 0")
		s.node.log.Close()
		s.expect("down: *", `down: answer "503 *`)
	})
}

func TestQuietStreamStaysUp(t *testing.T) {
	streamBubble(t, nil, func(t *testing.T, s *streamTest) {
		s.follow(s.trust(), "", 0)
		s.expect("up A", "snapshot A 0")
		select {
		case r := <-s.reports:
			t.Errorf("report %q", reportText(r.message))
		case <-time.After(time.Hour):
		}
		s.node.publish(t)
		s.expect("entry A 1")
	})
}

// Only an idle stream carries blank lines.
func TestBlankLines(t *testing.T) {
	streamBubble(t, nil, func(t *testing.T, s *streamTest) {
		resp := s.open(t, "raw:1")
		var text bytes.Buffer
		read := make(chan struct{})
		go func() {
			defer close(read)
			io.Copy(&text, resp.Body)
		}()
		for range 10 {
			settle(keepAlive - time.Second)
			s.node.publish(t)
		}
		settle(5 * keepAlive / 2)
		resp.Body.Close()
		<-read
		blank := 0
		for line := range strings.Lines(text.String()) {
			if line == "\n" {
				blank++
			}
		}
		if blank != 2 {
			t.Errorf("%d blank lines in\n%s", blank, &text)
		}
		settle(2 * keepAlive) // Let the publisher notice the closed stream.
	})
}

func TestSilentPublisherIsAskedAgain(t *testing.T) {
	streamBubble(t, nil, func(t *testing.T, s *streamTest) {
		s.follow(s.trust(), "", 0)
		s.expect("up A", "snapshot A 0")
		s.net.partition(1, testAddr(1).Addr())
		startedAt := time.Now()
		s.expect("down: " + errSilence.Error())
		if d := time.Since(startedAt); d > silenceTimeout+time.Second {
			t.Errorf("noticed after %v", d)
		}
		s.node.publish(t)
		// The connection attempt times out instead of being refused, so the peer has not left.
		s.expect("down: *")
		s.net.partition(0, testAddr(1).Addr())
		for {
			if got := s.next(); got == "up A" {
				break
			} else if !strings.HasPrefix(got, "down") {
				t.Fatal(got)
			}
		}
		s.expect("entry A 1")
	})
}

// A follower may wait so long for a busy event loop that its stream counts as silent. No line may be lost
// because of that.
func TestBusyLoopMissesNoLine(t *testing.T) {
	streamBubble(t, nil, func(t *testing.T, s *streamTest) {
		s.follow(s.trust(), "", 0)
		s.expect("up A")
		settle(silenceTimeout + time.Second)
		s.node.publish(t)
		s.expect("down: "+errSilence.Error(), "up A", "snapshot A 1")
		s.node.publish(t)
		settle(silenceTimeout + time.Second)
		s.node.publish(t)
		s.expect("down: "+errSilence.Error(), "up A", "entry A 2", "entry A 3")
	})
}

func TestDecodeLine(t *testing.T) {
	for _, text := range []string{
		`{"seq":6,"data":{"data":{"seq":1}}}`, `{"snapshot":true,"seq":5,"data":{}}`, `{"snapshot":true,"data":{}}`,
		`{"bye":true}`,
		`{"seq":6,"data":"}"}`, `{"data":{},"seq":6}`, `{"seq": 6,"data":{}}`, `{"seq":6,"data":{},"new":1}`,
		`{"seq":-6,"data":{}}`, `6,"data":{}}`,
	} {
		var want line
		wantErr := json.Unmarshal([]byte(text), &want)
		if got, err := decodeLine([]byte(text)); (err == nil) != (wantErr == nil) || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: %+v and %v, want %+v and %v", text, got, err, want, wantErr)
		}
	}
}

// A reader that stalls does not delay the publisher or other readers, and later receives a snapshot.
func TestSlowReader(t *testing.T) {
	streamBubble(t, nil, func(t *testing.T, s *streamTest) {
		// This follower keeps up. Its reports are checked below.
		s.follow(s.trust(), "", 0)
		slow := s.open(t, "slow:1")
		defer slow.Body.Close()
		s.expect("up A", "snapshot A 0")
		for range 3 * maxLogEntries {
			startedAt := time.Now()
			s.node.publish(t)
			if d := time.Since(startedAt); d != 0 {
				t.Fatalf("Append took %v", d)
			}
			s.expect(fmt.Sprint("entry A ", s.node.log.Head()))
		}
		r := bufio.NewReader(slow.Body)
		last, snapshots := uint64(0), 0
		for last < s.node.log.Head() {
			b, err := readLine(r, nil)
			if err != nil {
				t.Fatal(err)
			}
			var l line
			if len(b) == 0 {
				continue
			}
			if err := json.Unmarshal(b, &l); err != nil {
				t.Fatal(err)
			}
			if l.Snapshot {
				snapshots++
			} else if l.Seq != last+1 {
				t.Fatalf("entry %d after %d", l.Seq, last)
			}
			last = l.Seq
		}
		if snapshots < 2 {
			t.Errorf("%d snapshots", snapshots)
		}
	})
}

// open requests the log stream as the named peer.
func (s *streamTest) open(t *testing.T, name string) *http.Response {
	t.Helper()
	keyring := NewKeyring("secret", name)
	f := newFollower(&Config{Keyring: keyring, Dial: s.net.dialer(testAddr(3).Addr())}, testName(1), testName(1), "", 0,
		nil)
	resp, err := f.open(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return resp
}

func TestReaderThatNeverReadsIsCutOff(t *testing.T) {
	streamBubble(t, nil, func(t *testing.T, s *streamTest) {
		resp := s.open(t, "stuck:1")
		defer resp.Body.Close()
		startedAt := time.Now()
		for range maxLogEntries {
			s.node.publish(t)
		}
		for s.count() > 0 && time.Since(startedAt) < time.Hour {
			time.Sleep(time.Second)
		}
		if d := time.Since(startedAt); d < writeTimeout || d > writeTimeout+5*time.Second {
			t.Errorf("cut off after %v", d)
		}
	})
}

// count returns how many streams are being served.
func (s *streamTest) count() int {
	e := s.events
	e.mu.Lock()
	defer e.mu.Unlock()
	return len(e.readers)
}

func TestNewStreamReplacesTheOneBefore(t *testing.T) {
	streamBubble(t, nil, func(t *testing.T, s *streamTest) {
		first, second, third := s.open(t, "x:1"), s.open(t, "x:1"), s.open(t, "y:1")
		for _, resp := range []*http.Response{second, third} {
			defer resp.Body.Close()
		}
		if b, err := io.ReadAll(first.Body); !strings.Contains(string(b), `"snapshot":true`) {
			t.Errorf("first stream: %q %v", b, err)
		}
		first.Body.Close()
		synctest.Wait()
		if n := s.count(); n != 2 {
			t.Errorf("%d streams", n)
		}
	})
}

func TestRefusedStreams(t *testing.T) {
	for _, c := range []struct {
		name  string
		trust *Keyring
		want  string
	}{
		{"other secret", NewKeyring("other", testName(2)), `down: answer "401 Unauthorized": "the signature is wrong\n"`},
		{"stranger", NewKeyring("secret", "stranger"), "down: the node is not configured there"},
	} {
		streamBubble(t, nil, func(t *testing.T, s *streamTest) {
			s.follow(c.trust, "", 0)
			startedAt := time.Now()
			for range 20 {
				s.expect(c.want)
			}
			if d := time.Since(startedAt); d < time.Minute {
				t.Errorf("20 attempts in %v", d)
			}
		})
	}
	streamBubble(t, nil, func(t *testing.T, s *streamTest) {
		keyring := s.trust()
		keyring.skews[testName(1)] = time.Hour // The local clock is an hour ahead.
		s.follow(keyring, "", 0)
		s.expect(`down: answer "401 Unauthorized": "the time of the request is too far off\n"`, "up A", "snapshot A 0")
	})
	streamBubble(t, nil, func(t *testing.T, s *streamTest) {
		w := httptest.NewRecorder()
		s.events.ServeHTTP(w, httptest.NewRequest("POST", eventsPath, nil))
		if w.Code != http.StatusMethodNotAllowed || w.Header().Get("Allow") != "GET" {
			t.Errorf("POST: %d %v", w.Code, w.Header())
		}
	})
}

// No line from a foreign or malfunctioning server may reach the event loop.
func TestStrangeAnswers(t *testing.T) {
	keyring := NewKeyring("secret", testName(1))
	good := func(body string) http.HandlerFunc {
		return func(w http.ResponseWriter, r *http.Request) {
			if _, err := keyring.Verify(w, r); err != nil {
				panic(err)
			}
			w.Header().Set(headerEpoch, "A")
			io.WriteString(w, body)
		}
	}
	snapshot := `{"snapshot":true,"seq":5,"data":1}` + "\n"
	for name, c := range map[string]struct {
		handler http.HandlerFunc
		want    []string
	}{
		"no proof": {func(w http.ResponseWriter, r *http.Request) { w.Header().Set(headerEpoch, "A") },
			[]string{"down: response from 10.0.0.1:9001: the signature is wrong"}},
		"another name": {func(w http.ResponseWriter, r *http.Request) {
			keyring.primaryKeys().signResponse(w, "10.0.0.7:9001", r.Header.Get(headerNonce), time.Now())
		}, []string{"down: response from 10.0.0.1:9001: the signature is wrong"}},
		"not found": {http.NotFound, []string{`down: answer "404 Not Found": "404 page not found\n"`}},
		"redirect": {func(w http.ResponseWriter, r *http.Request) {
			http.Redirect(w, r, "http://10.0.0.9/", http.StatusFound)
		},
			[]string{`down: answer "302 Found": *`}},
		"no epoch": {func(w http.ResponseWriter, r *http.Request) { keyring.Verify(w, r) },
			[]string{`down: the epoch "" is not valid`}},
		"the end": {good(""), []string{"up A", "down: EOF"}},
		"half":    {good(snapshot + `{"seq":6`), []string{"up A", "snapshot A 5", "down: EOF"}},
		"garbage": {good("<html>\n"), []string{"up A", "down: line of the stream: *"}},
		"binary":  {good("\x00\xff\n"), []string{"up A", "down: line of the stream: *"}},
		"gap": {good(snapshot + `{"seq":6,"data":1}` + "\n" + `{"seq":8}` + "\n"),
			[]string{"up A", "snapshot A 5", "entry A 6", "down: " + errGap.Error()}},
		"old": {good(snapshot + `{"seq":4}` + "\n" + `{"seq":5}` + "\n" + `{"seq":6}` + "\n"),
			[]string{"up A", "snapshot A 5", "entry A 6", "down: EOF"}},
		"no snapshot": {good(`{"seq":1,"data":1}` + "\n"), []string{"up A", "down: " + errGap.Error()}},
		"blank":       {good("\n\r\n\n" + snapshot), []string{"up A", "snapshot A 5", "down: EOF"}},
	} {
		t.Run(name, func(t *testing.T) {
			streamBubble(t, c.handler, func(t *testing.T, s *streamTest) {
				s.follow(s.trust(), "", 0)
				s.expect(c.want...)
			})
		})
	}
}

// A failed snapshot ends the stream, and the follower requests it again.
func TestSnapshotFails(t *testing.T) {
	streamBubble(t, nil, func(t *testing.T, s *streamTest) {
		fail := true
		s.node.log.snapshots.take = func(context.Context) (uint64, json.RawMessage, error) {
			if fail {
				fail = false
				return 0, nil, errors.New("not now")
			}
			return 0, json.RawMessage(`1`), nil
		}
		s.follow(s.trust(), "", 0)
		s.expect("up A", "down: *", "up A", "snapshot A 0")
	})
	// If every snapshot is older than the retained entries, the server must give up instead of looping forever.
	streamBubble(t, nil, func(t *testing.T, s *streamTest) {
		for range maxLogEntries + 10 {
			s.node.publish(t)
		}
		s.node.log.snapshots.take = func(context.Context) (uint64, json.RawMessage, error) {
			return 1,
				json.RawMessage(`1`), nil
		}
		s.follow(s.trust(), "", 0)
		s.expect("up A", "snapshot A 1", "snapshot A 1", "snapshot A 1", "down: *")
	})
}

func TestStreamOverTLS(t *testing.T) {
	log := NewLog("A", 7, func(context.Context) (uint64, json.RawMessage, error) {
		return 7, json.RawMessage(`1`),
			nil
	})
	server := httptest.NewTLSServer(verifiedEvents(log, NewKeyring("secret", "example.com:9001"),
		func(string) bool { return true }))
	defer server.Close()
	defer log.Close()
	pool := x509.NewCertPool()
	pool.AddCert(server.Certificate())
	cfg := Config{Keyring: NewKeyring("secret", "a:1"), TLS: &tls.Config{RootCAs: pool}, Dial: (&net.Dialer{}).DialContext}
	for name, want := range map[string][]string{
		"example.com:9001": {"up A", "snapshot A 7"},
		"elsewhere:9001":   {"down: "},
	} {
		reports := make(chan followerReport)
		ctx, stop := context.WithCancel(t.Context())
		var wg sync.WaitGroup
		wg.Go(func() { newFollower(&cfg, name, server.Listener.Addr().String(), "", 0, reports).run(ctx) })
		for _, w := range want {
			if got := reportText((<-reports).message); !strings.HasPrefix(got, w) {
				t.Errorf("%s: %q, expected %q", name, got, w)
			}
		}
		stop()
		wg.Wait()
	}
}

// FuzzStream feeds arbitrary data to a follower, and checks that the lines that it reports are in order.
func FuzzStream(f *testing.F) {
	f.Add([]byte(`{"snapshot":true,"seq":5,"data":1}` + "\n" + `{"seq":6,"data":{}}` + "\n\n" + `{"seq":8}` + "\n"))
	f.Add([]byte(`{"snapshot":true,"seq":18446744073709551615}` + "\n" + `{"seq":0}` + "\n" + `{"bye":true}` + "\n"))
	f.Add([]byte("[]\nnull\n{}\n"))
	f.Fuzz(func(t *testing.T, in []byte) {
		reports := make(chan followerReport, 1+slices.Max([]int{1, len(in)}))
		fl := &follower{out: reports}
		if err := fl.read(t.Context(), strings.NewReader(string(in)), "A"); err == nil {
			t.Fatal("a stream ended without an error")
		}
		close(reports)
		started, last := false, uint64(0)
		for r := range reports {
			l := r.message.(streamData).line
			isNext := started && l.Seq == last+1
			if !l.Snapshot && !isNext {
				t.Fatalf("entry %d after %d", l.Seq, last)
			}
			started, last = true, l.Seq
		}
	})
}

// verifiedEvents serves a log as a node does.
func verifiedEvents(log *Log, keyring *Keyring, allow func(string) bool) http.Handler {
	return keyring.RequireSignature(newLogServer(log, keyring, allow, discard()), discard())
}

func TestStreamWaitsForSlowSnapshot(t *testing.T) {
	streamBubble(t, nil, func(t *testing.T, s *streamTest) {
		s.node.log.snapshots.take = func(ctx context.Context) (uint64, json.RawMessage, error) {
			time.Sleep(time.Minute)
			return 0, json.RawMessage("1"), ctx.Err()
		}
		s.follow(s.trust(), "", 0)
		s.expect("up A", "snapshot A 0")
	})
}
