package rpc

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"reflect"
	"strconv"
	"strings"
	"testing"
	"time"
)

// testTable returns a table with one method for each possible outcome of a call.
func testTable(t *testing.T) *Table {
	return mustTable(t,
		echo("test.echo", Param{Name: "value", Kind: Any}),
		Method{
			Name:   "test.getPID",
			Result: Result{Kind: Int},
			Fn:     func(context.Context, Args) (any, error) { return 4711, nil },
		},
		Method{
			Name: "test.fault",
			Fn:   func(context.Context, Args) (any, error) { return nil, NewFault(BadName, "é<") },
		},
		Method{
			Name: "test.error",
			Fn:   func(context.Context, Args) (any, error) { return nil, errors.New("disk is full") },
		},
		Method{Name: "test.panic", Fn: func(context.Context, Args) (any, error) { panic("oh") }},
		Method{Name: "test.nil", Fn: func(context.Context, Args) (any, error) { return nil, nil }},
		Method{
			Name:   "test.infos",
			Params: []Param{{Name: "n", Kind: Int}},
			Fn: func(_ context.Context, args Args) (any, error) {
				return processInfos(args.Int(0)), nil
			},
		},
		Method{Name: "test.wait", Fn: func(ctx context.Context, _ Args) (any, error) {
			<-ctx.Done()
			return nil, ctx.Err()
		}},
	)
}

func mustCall(t *testing.T, method string, args ...any) []byte {
	t.Helper()
	body, err := EncodeCall(method, args...)
	if err != nil {
		t.Fatal(err)
	}
	return body
}

func post(h http.Handler, body []byte) *httptest.ResponseRecorder {
	r := httptest.NewRequest(http.MethodPost, Path, bytes.NewReader(body))
	r.Header.Set("Content-Length", strconv.Itoa(len(body)))
	w := httptest.NewRecorder()
	h.ServeHTTP(w, r)
	return w
}

func TestHandlerAnswers(t *testing.T) {
	type seen struct {
		method string
		fault  int
	}
	var got seen
	h := &Handler{Table: testTable(t), Observe: func(method string, d time.Duration, fault int) {
		if d < 0 {
			t.Errorf("%s took %v", method, d)
		}
		got = seen{method, fault}
	}}
	for _, c := range []struct {
		method string
		args   []any
		want   any
		seen   seen
	}{
		{"test.getPID", nil, 4711, seen{"test.getPID", 0}},
		{"test.echo", []any{Map{{"a", "x"}}}, []any{Map{{"a", "x"}}}, seen{"test.echo", 0}},
		{"test.echo", nil, *NewFault(IncorrectParameters), seen{"test.echo", 2}},
		{"test.fault", nil, Fault{10, "BAD_NAME: é<"}, seen{"test.fault", 10}},
		{"test.error", nil, Fault{30, "FAILED: disk is full"}, seen{"test.error", 30}},
		{"test.panic", nil, Fault{30, "FAILED: internal error"}, seen{"test.panic", 30}},
		{"test.nil", nil, Fault{30, "FAILED: encode nil: it has no xml-rpc form"}, seen{"test.nil", 30}},
		{"test.invented", nil, *NewFault(UnknownMethod), seen{"", 1}},
	} {
		w := post(h, mustCall(t, c.method, c.args...))
		if w.Code != 200 || w.Header().Get("Content-Type") != "text/xml" ||
			w.Header().Get("Content-Length") != strconv.Itoa(w.Body.Len()) {
			t.Errorf("%s: status %d, headers %v", c.method, w.Code, w.Header())
		}
		value, err := DecodeReply(w.Body.Bytes())
		var fault *Fault
		if errors.As(err, &fault) {
			value = *fault
		} else if err != nil {
			t.Errorf("%s: %v", c.method, err)
		}
		if !reflect.DeepEqual(value, c.want) || got != c.seen {
			t.Errorf("%s: got %#v, seen %v; want %#v, seen %v", c.method, value, got, c.want, c.seen)
		}
	}
}

func TestHandlerRefuses(t *testing.T) {
	var log bytes.Buffer
	table := testTable(t)
	table.Log = slog.New(slog.NewTextHandler(&log, nil))
	h := &Handler{Table: table, MaxBody: 200, Observe: func(method string, _ time.Duration, _ int) {
		t.Errorf("%q was called", method)
	}}
	for body, want := range map[string]int{
		"this is not xml": 400,
		"":                400,
		"<methodCall><methodName></methodName></methodCall>": 400,
	} {
		if w := post(h, []byte(body)); w.Code != want {
			t.Errorf("%.20s: status %d, want %d", body, w.Code, want)
		}
	}
	if n := strings.Count(log.String(), "invalid xml-rpc request"); n != 3 {
		t.Errorf("%d lines in the log, want 3: %s", n, &log)
	}
	for _, method := range []string{"GET", "PUT", "HEAD", "OPTIONS", "DELETE"} {
		w := httptest.NewRecorder()
		h.ServeHTTP(w, httptest.NewRequest(method, Path, nil))
		if w.Code != 400 {
			t.Errorf("%s: status %d", method, w.Code)
		}
	}
	w := httptest.NewRecorder()
	h.ServeHTTP(w, httptest.NewRequest("POST", Path, nil))
	if w.Code != 411 {
		t.Errorf("no length: status %d", w.Code)
	}
}

// A call that exceeds a limit gets a fault that names the limit, because all clients display faults.
func TestHandlerNamesLimits(t *testing.T) {
	deep := strings.Repeat("<value><array><data>", maxDepth+1) + strings.Repeat("</data></array></value>", maxDepth+1)
	for body, want := range map[string]string{
		strings.Repeat("x", 1<<20+1): "INCORRECT_PARAMETERS: the call is too large: the limit is 1 MiB",
		"<methodCall><methodName>test.echo</methodName><params><param>" + deep +
			"</param></params></methodCall>": "INCORRECT_PARAMETERS: values are nested deeper than 100",
		string(mustCall(t, "system.multicall",
			make([]bool, maxCalls+1))): "INCORRECT_PARAMETERS: one system.multicall can have at most 10000 calls",
	} {
		w := post(&Handler{Table: testTable(t), MaxBody: 1 << 20}, []byte(body))
		_, err := DecodeReply(w.Body.Bytes())
		if fault, ok := errors.AsType[*Fault](err); !ok || fault.Text != want {
			t.Errorf("%.40s: status %d, got %v, want %s", body, w.Code, err, want)
		}
	}
}

// rawConn starts a server for h and returns a TCP connection to it.
func rawConn(t *testing.T, h http.Handler) net.Conn {
	t.Helper()
	server := httptest.NewServer(h)
	t.Cleanup(server.Close)
	conn, err := net.Dial("tcp", server.Listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	conn.SetDeadline(time.Now().Add(10 * time.Second))
	return conn
}

func TestHandlerOverHTTP10(t *testing.T) {
	conn := rawConn(t, &Handler{Table: testTable(t)})
	body := mustCall(t, "test.getPID")
	fmt.Fprintf(conn, "POST /RPC2 HTTP/1.0\r\nContent-Length: %d\r\n\r\n", len(body))
	for _, b := range body { // Send the body one byte at a time.
		conn.Write([]byte{b})
	}
	answer, err := io.ReadAll(conn) // The server closes an HTTP/1.0 connection after the response.
	if err != nil || !bytes.Contains(answer, []byte("<int>4711</int>")) ||
		!bytes.Contains(answer, []byte("Content-Length: ")) {
		t.Errorf("got %s, %v", answer, err)
	}
}

func TestHandlerKeepsTheConnection(t *testing.T) {
	conn := rawConn(t, &Handler{Table: testTable(t)})
	body := mustCall(t, "test.getPID")
	reader := bufio.NewReader(conn)
	for _, header := range []string{"", "Content-Type: text/plain\r\n", "Content-Type: application/json\r\n"} {
		fmt.Fprintf(conn, "POST /RPC2 HTTP/1.1\r\nHost: x\r\n%sContent-Length: %d\r\n\r\n%s", header, len(body), body)
		response, err := http.ReadResponse(reader, nil)
		if err != nil {
			t.Fatal(err)
		}
		answer, err := io.ReadAll(response.Body)
		if err != nil || response.StatusCode != 200 || !bytes.Contains(answer, []byte("<int>4711</int>")) {
			t.Errorf("got %s %s, %v", response.Status, answer, err)
		}
	}
}

func TestHandlerTakesChunks(t *testing.T) {
	conn := rawConn(t, &Handler{Table: testTable(t), MaxBody: 1000})
	body := mustCall(t, "test.getPID")
	reader := bufio.NewReader(conn)
	for _, c := range []struct {
		padding string
		want    string
	}{{"", "<int>4711</int>"}, {strings.Repeat(" ", 1000), "the limit is 1000 bytes"}} {
		fmt.Fprintf(conn, "POST /RPC2 HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n%x\r\n%s%s\r\n0\r\n\r\n",
			len(body)+len(c.padding), body, c.padding)
		response, err := http.ReadResponse(reader, nil)
		if err != nil {
			t.Fatal(err)
		}
		if answer, err := io.ReadAll(response.Body); err != nil || !strings.Contains(string(answer), c.want) {
			t.Errorf("got %s %s, %v; want %s", response.Status, answer, err, c.want)
		}
	}
}

// An HTTP/2 request needs no Content-Length header.
func TestHandlerOverHTTP2(t *testing.T) {
	server := httptest.NewUnstartedServer(&Handler{Table: testTable(t), MaxBody: 1000})
	server.EnableHTTP2 = true
	server.StartTLS()
	t.Cleanup(server.Close)
	for padding, want := range map[string]string{
		"":                        "<int>4711</int>",
		strings.Repeat(" ", 1000): "the limit is 1000 bytes",
	} {
		body := io.MultiReader(bytes.NewReader(mustCall(t, "test.getPID")), strings.NewReader(padding))
		response, err := server.Client().Post(server.URL, "text/xml", body)
		if err != nil {
			t.Fatal(err)
		}
		answer, err := io.ReadAll(response.Body)
		response.Body.Close()
		if err != nil || response.ProtoMajor != 2 || !strings.Contains(string(answer), want) {
			t.Errorf("got %s %s %s, %v", response.Proto, response.Status, answer, err)
		}
	}
}

// A client that sends its body too slowly is disconnected, whether or not the request is valid.
func TestSlowBody(t *testing.T) {
	for method, status := range map[string]string{"POST": "408", "GET": "400"} {
		conn := rawConn(t, &Handler{Table: testTable(t), BodyTimeout: 50 * time.Millisecond})
		fmt.Fprintf(conn, "%s /RPC2 HTTP/1.1\r\nHost: x\r\nContent-Length: 100\r\n\r\n<methodCall>", method)
		answer, err := io.ReadAll(conn) // ReadAll returns when the server closes the connection.
		if err != nil || !bytes.HasPrefix(answer, []byte("HTTP/1.1 "+status+" ")) {
			t.Errorf("%s: got %s, %v", method, answer, err)
		}
	}
}

func TestHalfABody(t *testing.T) {
	conn := rawConn(t, &Handler{Table: testTable(t)})
	fmt.Fprint(conn, "POST /RPC2 HTTP/1.1\r\nHost: x\r\nContent-Length: 100\r\n\r\n<methodCall>")
	conn.(*net.TCPConn).CloseWrite()
	answer, err := io.ReadAll(conn)
	if err != nil || !bytes.HasPrefix(answer, []byte("HTTP/1.1 400 ")) {
		t.Errorf("got %s, %v", answer, err)
	}
}

// The timeout for the body does not limit the call, but a client that disconnects cancels the call.
func TestCallerLeaves(t *testing.T) {
	caller, leave := context.WithCancel(t.Context())
	defer leave()
	over := make(chan int, 1)
	h := &Handler{
		Table:       testTable(t),
		BodyTimeout: 10 * time.Millisecond,
		Observe: func(_ string, d time.Duration, fault int) {
			if caller.Err() == nil {
				t.Errorf("the call ended after %v, before its caller left", d)
			}
			over <- fault
		},
	}
	conn := rawConn(t, h)
	body := mustCall(t, "test.wait")
	fmt.Fprintf(conn, "POST /RPC2 HTTP/1.1\r\nHost: x\r\nContent-Length: %d\r\n\r\n%s", len(body), body)
	select {
	case <-over:
		t.Fatal("the call is over while its caller waits")
	case <-time.After(50 * time.Millisecond):
	}
	leave()
	conn.Close()
	select {
	case fault := <-over:
		if fault != Failed {
			t.Errorf("fault %d", fault)
		}
	case <-time.After(time.Minute):
		t.Fatal("the call goes on without its caller")
	}
}

func TestOnlySupervisorsTransportMustReconnect(t *testing.T) {
	for _, c := range []struct{ agent, accept, want string }{
		{"Python-xmlrpc/3.13", "text/xml", "close"},
		{"xmlrpclib.py/1.0.1 (by www.pythonware.com)", "text/xml", "close"},
		{"Python-xmlrpc/3.13", "", ""},
		{"Go-http-client/1.1", "text/xml", ""},
	} {
		body := mustCall(t, "test.getPID")
		r := httptest.NewRequest(http.MethodPost, Path, bytes.NewReader(body))
		r.Header = http.Header{"User-Agent": {c.agent}, "Accept": {c.accept}, "Content-Length": {strconv.Itoa(len(body))}}
		w := httptest.NewRecorder()
		(&Handler{Table: testTable(t)}).ServeHTTP(w, r)
		if got := w.Header().Get("Connection"); got != c.want || w.Code != http.StatusOK {
			t.Errorf("%s with Accept %q: status %d and Connection %q, want %q", c.agent, c.accept, w.Code, got, c.want)
		}
	}
}
