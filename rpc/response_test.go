package rpc

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/supvisors/supvisors/internal/testutil/slowtest"
)

// fileText is a Text that stands in for an open log file.
type fileText struct {
	*strings.Reader
	open *atomic.Int32
}

func (f fileText) Close() error { f.open.Add(-1); return nil }

// longTable returns a table whose methods have long results. open counts the Text values that are not closed
// yet.
func longTable(t *testing.T, text string) (table *Table, open *atomic.Int32) {
	open = new(atomic.Int32)
	newText := func() any { open.Add(1); return fileText{strings.NewReader(text), open} }
	return mustTable(t,
		Method{
			Name:   "test.infos",
			Params: []Param{{Name: "n", Kind: Int}},
			Fn: func(_ context.Context, args Args) (any, error) {
				return processInfos(args.Int(0)), nil
			},
		},
		Method{Name: "test.log", Fn: func(context.Context, Args) (any, error) { return newText(), nil }},
		Method{
			Name: "test.tail",
			Fn:   func(context.Context, Args) (any, error) { return []any{newText(), 5, true}, nil },
		},
		Method{Name: "test.string", Fn: func(context.Context, Args) (any, error) { return text, nil }},
	), open
}

// A streamed response must equal the response that is encoded at once, and Table.Call must return the same
// value.
func TestLongAnswers(t *testing.T) {
	slowtest.SkipIfShort(t)
	text := strings.Repeat("a line <é> 日本 \xff\n", 400_000) // Chunk boundaries fall inside characters.
	table, open := longTable(t, text)
	server := httptest.NewServer(&Handler{Table: table})
	t.Cleanup(server.Close)
	infos := func(n int) any { return Map{{"methodName", "test.infos"}, {"params", []any{n}}} }
	log := Map{{"methodName", "test.log"}}
	for _, c := range []struct {
		method string
		args   []any
		want   any
		whole  bool
	}{
		{"test.infos", []any{1000}, processInfos(1000), true},
		{"test.infos", []any{10_000}, processInfos(10_000), false},
		{"test.log", nil, text, false},
		{"test.string", nil, text, false},
		{"test.tail", nil, []any{text, 5, true}, false},
		{"system.multicall", []any{[]any{infos(1000), infos(3)}}, []any{processInfos(1000), processInfos(3)}, true},
		{"system.multicall", []any{[]any{infos(6000), log, infos(3)}}, []any{processInfos(6000), text, processInfos(3)},
			false},
	} {
		want, err := EncodeReply(c.want)
		if err != nil {
			t.Fatal(err)
		}
		response, err := http.Post(server.URL, "text/xml", bytes.NewReader(mustCall(t, c.method, c.args...)))
		if err != nil {
			t.Fatal(err)
		}
		got, err := io.ReadAll(response.Body)
		if err != nil || !bytes.Equal(got, want) {
			t.Errorf("%s: %d bytes, want %d, %v", c.method, len(got), len(want), err)
		}
		if whole := response.ContentLength == int64(len(want)); whole != c.whole ||
			response.Header.Get("Content-Type") != "text/xml" {
			t.Errorf("%s: %d bytes, headers %v", c.method, len(want), response.Header)
		}
		value, err := table.Call(t.Context(), c.method, c.args)
		if err != nil {
			t.Fatal(err)
		}
		if got, err := EncodeReply(value); err != nil || !bytes.Equal(got, want) {
			t.Errorf("%s: Call has another value, %v", c.method, err)
		}
		if n := open.Load(); n != 0 {
			t.Errorf("%s: %d texts are open", c.method, n)
		}
	}
	if table.budget.reserved != 0 {
		t.Errorf("%d bytes are held", table.budget.reserved)
	}
}

// Many concurrent long responses use little memory, however slowly the clients read them.
func TestLongAnswersTakeLittle(t *testing.T) {
	table, _ := longTable(t, strings.Repeat("a line of a log\n", 1<<20))
	server := httptest.NewServer(&Handler{Table: table})
	t.Cleanup(server.Close)
	calls := make([]any, 100)
	for i := range calls {
		calls[i] = Map{{"methodName", "test.infos"}, {"params", []any{1000}}}
	}
	var before, after runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&before)
	const readers = 16
	for i := range readers {
		call := mustCall(t, "test.log")
		if i%2 == 0 {
			call = mustCall(t, "system.multicall", calls)
		}
		// Post returns as soon as the first chunk arrives.
		response, err := http.Post(server.URL, "text/xml", bytes.NewReader(call))
		if err != nil {
			t.Fatal(err)
		}
		defer response.Body.Close()
		if _, err := io.CopyN(io.Discard, response.Body, 5<<20); err != nil {
			t.Fatal(err)
		}
	}
	runtime.GC()
	runtime.ReadMemStats(&after)
	if held := int64(after.HeapAlloc) - int64(before.HeapAlloc); held > readers<<20 {
		t.Errorf("%d readers hold %d MiB", readers, held>>20)
	}
}

// oneConn is a listener with one connection.
type oneConn chan net.Conn

func (l oneConn) Accept() (net.Conn, error) {
	if c, ok := <-l; ok {
		return c, nil
	}
	return nil, net.ErrClosed
}
func (l oneConn) Close() error   { return nil }
func (l oneConn) Addr() net.Addr { return &net.TCPAddr{} }

// A client that reads nothing for a minute is disconnected. The changing calls of its multicall still run, and
// the read-only calls are skipped.
func TestClientStandsStill(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var mu sync.Mutex
		var made []string
		tell := func(what string) { mu.Lock(); made = append(made, what); mu.Unlock() }
		check := func(at string, want ...string) {
			t.Helper()
			synctest.Wait()
			mu.Lock()
			defer mu.Unlock()
			if !slices.Equal(made, want) {
				t.Errorf("%s: made %v, want %v", at, made, want)
			}
		}
		row := func(name string, access Access) Method {
			return Method{Name: name, Access: access, Fn: func(ctx context.Context, _ Args) (any, error) {
				tell(name)
				return strings.Repeat("x", 1<<20), ctx.Err()
			}}
		}
		var calls []any
		for range 6 {
			calls = append(calls, Map{{"methodName", "test.look"}})
		}
		calls = append(calls, Map{{"methodName", "test.change"}}, Map{{"methodName", "test.look"}},
			Map{{"methodName", "test.change"}})
		l := make(oneConn, 1)
		client, conn := net.Pipe()
		l <- conn
		server := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			defer tell("the end")
			(&Handler{Table: mustTable(t, row("test.look", Read), row("test.change", Act))}).ServeHTTP(w, r)
		}), ErrorLog: log.New(io.Discard, "", 0)}
		go server.Serve(l)
		body := mustCall(t, "system.multicall", calls)
		fmt.Fprintf(client, "POST /RPC2 HTTP/1.1\r\nHost: x\r\nContent-Length: %d\r\n\r\n%s", len(body), body)
		time.Sleep(59 * time.Second)
		check("after 59 s", "test.look", "test.look", "test.look", "test.look")
		time.Sleep(2 * time.Second)
		check("after 61 s", "test.look", "test.look", "test.look", "test.look", "test.change", "test.change", "the end")
		close(l)
		server.Close()
		client.Close()
	})
}

// When the memory budget is exhausted, a large reservation waits and then fails with a fault that names the
// limit. A small reservation succeeds.
func TestReserve(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		table := testTable(t)
		request := func() (context.Context, context.CancelFunc) {
			return context.WithCancel(context.WithValue(context.Background(), http.ServerContextKey, "a server"))
		}
		first, end := request()
		second, leave := request()
		if err := table.Reserve(first, 140<<20); err != nil {
			t.Fatal(err)
		}
		start := time.Now()
		if err := table.Reserve(second, 2<<20); err != nil || time.Since(start) > 0 {
			t.Errorf("small: %v after %v", err, time.Since(start))
		}
		err := table.Reserve(second, 64<<20)
		if AsFault(err).Code != Busy || !strings.Contains(err.Error(), "192 MiB") ||
			time.Since(start) != reserveTimeout {
			t.Errorf("got %v after %v", err, time.Since(start))
		}
		time.AfterFunc(time.Second, end)
		start = time.Now()
		if err := table.Reserve(second, 64<<20); err != nil || time.Since(start) != time.Second {
			t.Errorf("got %v after %v", err, time.Since(start))
		}
		if err := table.Reserve(second, 200<<20); AsFault(err).Code != Busy ||
			!strings.Contains(err.Error(), "144 MiB") {
			t.Errorf("more than there is: got %v", err)
		}
		leave()
		synctest.Wait()
		if table.budget.reserved != 0 {
			t.Errorf("%d bytes are held", table.budget.reserved)
		}
	})
}

// paced simulates a slow client, and records the size of each chunk in KiB.
type paced struct {
	http.ResponseWriter
	pauses []time.Duration // pauses holds the delay for each of the first chunks.
	sizes  []int
}

func (p *paced) Write(piece []byte) (int, error) {
	if i := len(p.sizes); i < len(p.pauses) {
		time.Sleep(p.pauses[i])
	}
	p.sizes = append(p.sizes, len(piece)>>10)
	return len(piece), nil
}

func TestPiecesFollowThePaceOfTheClient(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		client := &paced{pauses: []time.Duration{time.Second, 0, time.Second}}
		if err := Write(client, make([]byte, 2752<<10)); err != nil {
			t.Fatal(err)
		}
		if want := []int{64, 64, 256, 64, 256, 1024, 1024}; !slices.Equal(client.sizes, want) {
			t.Errorf("the pieces have %v KiB, want %v", client.sizes, want)
		}
	})
}
