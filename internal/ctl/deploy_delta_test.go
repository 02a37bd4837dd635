package ctl

import (
	"crypto/sha256"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/apps/archive/delta"
	"github.com/supvisors/supvisors/rpc"
)

func TestDeltaFallsBack(t *testing.T) {
	enterFolder(t, map[string]string{"supvisors.conf": "[app:shop]\n", "library": strings.Repeat("x", 1<<20)})
	zipped := zipFolder(t)
	sum := fmt.Sprintf("%x", sha256.Sum256([]byte(zipped)))
	for _, test := range []struct {
		name, base, want string
		refusal, exit    int
		isTooLarge       bool
	}{
		{name: "no signature", want: "original"},
		{name: "first version", base: ops.NoBase, want: "repacked"},
		{name: "kept version", base: "1", want: "delta"},
		{name: "lost base", base: "1", refusal: rpc.NoFile, want: "delta repacked"},
		{name: "limit of a proxy", base: ops.NoBase, isTooLarge: true, want: "repacked original"},
		{name: "other refusal", base: "1", refusal: rpc.Failed, want: "delta", exit: 1},
	} {
		t.Run(test.name, func(t *testing.T) {
			uploads := make(chan string, 10)
			url := deployServer(t, func(w http.ResponseWriter, r *http.Request) {
				body, _ := io.ReadAll(r.Body)
				switch query := r.URL.Query(); {
				case r.Method == http.MethodGet && test.base == "":
					w.WriteHeader(http.StatusMethodNotAllowed)
				case r.Method == http.MethodGet:
					w.Header().Set(ops.BaseHeader, test.base)
					w.Write(new(delta.Base).Signature())
					return
				case query.Has(ops.BaseParameter):
					uploads <- "delta"
					if test.refusal != 0 {
						http.Error(w, fmt.Sprintf(`{"code": %d}`, test.refusal), http.StatusBadRequest)
						return
					}
				case query.Get(ops.RepackedParameter) == sum:
					uploads <- "repacked"
					if test.isTooLarge {
						w.WriteHeader(http.StatusRequestEntityTooLarge)
					}
				case string(body) == zipped:
					uploads <- "original"
				}
				io.WriteString(w, `{"state": "done"}`)
			})
			result := runWith(t, zipped, "-s", url, "deploy", "-")
			var got []string
			for len(uploads) > 0 {
				got = append(got, <-uploads)
			}
			if strings.Join(got, " ") != test.want || result.exit != test.exit {
				t.Errorf("got the uploads %q and %+v, want %q and status %d", got, result, test.want, test.exit)
			}
		})
	}
}
