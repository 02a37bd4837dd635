package api_test

import (
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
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
