package ctl

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/api/ops"
)

// serveData starts a server on which the data node of shop is lost, and returns its URL.
func serveData(t *testing.T, stream http.HandlerFunc) string {
	mux := http.NewServeMux()
	mux.Handle("/", newFakeWithPID())
	mux.Handle(ops.DataPath, stream)
	mux.HandleFunc("/rpc/ops.data", func(w http.ResponseWriter, _ *http.Request) {
		io.WriteString(w, `[{"app": "shop", "node": "n1", "state": "lost", "size": -1,
			"copies": [{"node": "n2", "age": 600}], "warnings": ["x.db is missing"]}]`)
	})
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	return server.URL
}

func TestDataCommands(t *testing.T) {
	server := serveData(t, func(w http.ResponseWriter, r *http.Request) {
		if r.FormValue("node") == "mute" {
			io.Copy(io.Discard, r.Body)
			panic(http.ErrAbortHandler)
		}
		io.WriteString(w, `{"progress": {"step": "copying"}}`+"\n")
		switch r.FormValue("node") {
		case "full":
			io.WriteString(w, `{"message": "FAILED: the disk is full", "code": 30}`)
		case "cut":
		default:
			fmt.Fprintf(w, `{"result": {"app": "shop", "node": "n2", "notes": [%q]}}`, r.Method+" "+r.FormValue("source"))
		}
	})
	const age = "copy on n2, 10 min old"
	for line, want := range map[string]result{
		"data":                           {out: "shop: data on n1 (lost), size unknown; " + age + "; last export unknown\n", errOut: "x.db is missing"},
		"data shop -o json":              {out: `"age": 600`},
		"data move shop n2":              {out: "shop: the data is on n2\n"},
		"data move shop n2 -o json":      {out: `"node": "n2"`},
		"data move shop full":            {errOut: "data move: the disk is full\n", exit: 1},
		"data move shop cut":             {errOut: "the result is unknown", exit: 4},
		"data move shop mute":            {errOut: "the result is unknown", exit: 4},
		"data restore shop":              {errOut: age + "\n", exit: 2},
		"data restore shop -y":           {out: "shop: restored on n2\nPOST newest", errOut: age + "\nwarning: n1 is lost"},
		"data restore shop -y --empty":   {out: "POST empty"},
		"data restore shop -y help.txt":  {out: "PUT"},
		"data restore shop -y --older":   {errOut: "only one copy", exit: 1},
		"data restore shop -y x --empty": {errOut: "give only one of", exit: 2},
		"data restore shop -y ":          {errOut: "an argument is empty", exit: 2},
		"data save shop x --nodes all":   {errOut: "must name one node", exit: 2},

		"data restore shop -y help.txt --nodes mute": {errOut: "the result is unknown", exit: 4},
	} {
		got := runWith(t, "", append([]string{"-s", server}, strings.Split(line, " ")...)...)
		if got.exit != want.exit || !strings.Contains(got.out, want.out) || !strings.Contains(got.errOut, want.errOut) {
			t.Errorf("%s: got %+v, want %+v", line, got, want)
		}
	}
}

func TestFailedDataSaveKeepsFile(t *testing.T) {
	server := serveData(t, func(w http.ResponseWriter, r *http.Request) {
		if r.FormValue("node") == "cut" {
			w.Header().Set("Content-Length", "99")
		}
		io.WriteString(w, "\x1f\x8b\x08")
	})
	t.Chdir(t.TempDir())
	write(t, "saved", "good")
	for node, want := range map[string]string{"cut": "broke off", "damaged": "not an intact archive"} {
		got := runWith(t, "", "-s", server, "data", "save", "shop", "saved", "--nodes", node)
		kept, _ := os.ReadFile("saved")
		files, _ := os.ReadDir(".")
		if got.exit != exitGeneric || !strings.Contains(got.errOut, want) || string(kept) != "good" || len(files) != 1 {
			t.Errorf("%s: got %+v and %q in %v, want %q and only the old file", node, got, kept, files, want)
		}
	}
}
