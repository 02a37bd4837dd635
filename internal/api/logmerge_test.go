package api_test

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/supvisors/supvisors/internal/api"
	"github.com/supvisors/supvisors/internal/api/apitest"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/supervisor/output"
	"github.com/supvisors/supvisors/rpc"
)

func TestLogStreamNamesUnreadNodes(t *testing.T) {
	d, w, _ := apitest.NewScriptedDaemon(t)
	line := strings.NewReader(`{"time":"t","node":"n2","name":"two","text":"there"}` + "\n")
	w.Lines = []*http.Response{
		{StatusCode: http.StatusOK, Body: io.NopCloser(io.MultiReader(line, iotest.ErrReader(io.ErrUnexpectedEOF)))},
		{StatusCode: http.StatusBadGateway, Status: "502 Bad Gateway", Body: http.NoBody},
	}
	const absent = "n3 | (its logs cannot be read: it is STOPPED)\n"
	for _, want := range []string{
		absent + "n2 | (its logs cannot be read: unexpected EOF)\nn2 two | there\n",
		"n2 | (its logs cannot be read: it answers 502 Bad Gateway)\n" + absent,
	} {
		response := httptest.NewRecorder()
		api.Logs(d.Table, d.Deps).ServeHTTP(response, httptest.NewRequest("GET", api.LogsPath+"?nodes=all&n=1", nil))
		if got := response.Body.String(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

// The stream of a peer with a count is cut by that count, and a stream without one by the lines that were read ahead.
func TestLogStreamKeepsNewestLines(t *testing.T) {
	d, w, _ := apitest.NewScriptedDaemon(t)
	for _, c := range []struct{ count, want string }{
		{"", "n2 two | 3\nn2 two | 4\n"},
		{`,"count":4`, "n2 two | 3\nn2 two | 4\n"},
		{`,"count":5`, "n2 two | 4\n"},
	} {
		const line = `{"time":"t","node":"n2","name":"two","text":"%d"%s}` + "\n"
		body := fmt.Sprintf(line+line+line+line, 1, c.count, 2, "", 3, "", 4, "")
		w.Lines = []*http.Response{{StatusCode: http.StatusOK, Body: io.NopCloser(strings.NewReader(body))}}
		response := httptest.NewRecorder()
		api.Logs(d.Table, d.Deps).ServeHTTP(response, httptest.NewRequest("GET", api.LogsPath+"?nodes=n2&n=2", nil))
		if got := response.Body.String(); got != c.want {
			t.Errorf("with %q: got %q, want %q", c.count, got, c.want)
		}
	}
}

func TestLogStreamCountsMoreLinesThanItHolds(t *testing.T) {
	d, w, _ := apitest.NewScriptedDaemon(t)
	filler := `{"time":"t","node":"n2","name":"two","text":"` + strings.Repeat("x", 16<<10) + `"}` + "\n"
	body := strings.Repeat(filler, 1100) + `{"time":"t","node":"n2","name":"two","text":"last"}` + "\n"
	readNewest := func() string {
		w.Lines = []*http.Response{{StatusCode: http.StatusOK, Body: io.NopCloser(strings.NewReader(body))}}
		response := httptest.NewRecorder()
		api.Logs(d.Table, d.Deps).ServeHTTP(response, httptest.NewRequest("GET", api.LogsPath+"?nodes=n2&n=1", nil))
		return response.Body.String()
	}
	if got, want := readNewest(), "n2 two | last\n"; got != want {
		t.Errorf("got %d lines that begin with %.40q, want %q", strings.Count(got, "\n"), got, want)
	}
	t.Setenv("TMPDIR", filepath.Join(t.TempDir(), "absent"))
	if got := readNewest(); !strings.HasPrefix(got, "n2 | (its logs cannot be read: ") {
		t.Errorf("without a temporary folder: got %.80q", got)
	}
}

func TestLogsMethodFailsIfNodeIsBusy(t *testing.T) {
	d, w, _ := apitest.NewScriptedDaemon(t)
	w.Calls = func(string, []any) (any, error) { return nil, rpc.NewFault(rpc.Busy) }
	for _, method := range []string{"ops.logs", "ops.history"} {
		_, err := d.Table.Call(t.Context(), method, []any{rpc.Map{{Name: "nodes", Value: "all"}}})
		if err == nil || rpc.AsFault(err).Code != rpc.Busy {
			t.Errorf("%s: got %v, want BUSY", method, err)
		}
	}
}

func TestLogsMethodNamesUnreadNodes(t *testing.T) {
	d, w, _ := apitest.NewScriptedDaemon(t)
	w.Calls = func(string, []any) (any, error) { return nil, errors.New("it does not respond") }
	want := []output.Line{api.UnreadNodeLine("n2", "it does not respond"), api.UnreadNodeLine("n3", "it is STOPPED")}
	for _, programs := range []string{"", "cat"} {
		ctx := caller.With(t.Context(), caller.Caller{Programs: programs})
		value, err := d.Table.Call(ctx, "ops.logs", []any{rpc.Map{{Name: "nodes", Value: "all"}}})
		if err != nil {
			t.Fatal(err)
		}
		list := value.([]rpc.Map)
		got := make([]output.Line, len(list))
		for i := range list {
			err = errors.Join(err, rpc.Assign(&got[i], list[i]))
		}
		if err != nil || !slices.Equal(got, want) {
			t.Errorf("with the programs %q: got %+v, %v", programs, got, err)
		}
	}
}

func TestPeerStreamEndsBetweenLinesOfOneTime(t *testing.T) {
	d, w, _ := apitest.NewScriptedDaemon(t)
	const at = "2020-01-01T00:00:00.000000Z"
	const line = `{"time":"` + at + `","node":"n2","name":"two","text":"same"}` + "\n"
	w.Lines = []*http.Response{{
		StatusCode: http.StatusOK,
		Header:     http.Header{rpc.ResumeTrailer: {"n2=2021-01-01T00:00:00.000000Z"}},
		Body:       io.NopCloser(strings.NewReader(line + line)),
		Trailer:    http.Header{rpc.ResumeTrailer: {"n2=" + at + "&n2=2"}},
	}, {
		StatusCode: http.StatusOK,
		Body:       io.NopCloser(strings.NewReader(line + line + line)),
	}}
	response := httptest.NewRecorder()
	api.Logs(d.Table, d.Deps).ServeHTTP(response, httptest.NewRequest("GET", api.LogsPath+"?nodes=n2&n=9&follow=true", nil))
	if got := response.Body.String(); strings.Count(got, "same") != 3 || !strings.Contains(w.Asked[1], url.QueryEscape(at)) {
		t.Errorf("got %q after the requests %q", got, w.Asked)
	}
}
