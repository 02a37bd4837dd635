package process

import (
	"slices"
	"testing"

	"github.com/supvisors/supvisors/internal/process/domain"
)

func TestHeadersOf(t *testing.T) {
	spec := Spec{Replica: &Replica{Port: 80}}
	spec.Domains = []domain.Entry{{Name: "a.test", Path: "/x"}, {Name: "b.test", IsPlain: true}}
	spec.CheckHeaders = []Header{{Name: "Host", Value: "own.test"}}
	all := []Header{{Name: "Host", Value: "a.test"}, {Name: "X-Forwarded-Proto", Value: "https"}, spec.CheckHeaders[0]}
	for target, want := range map[string][]Header{
		"http://127.0.0.1:80/up": all,
		"http://localhost/up":    all,
		"http://127.0.0.1:81/up": spec.CheckHeaders,
		"https://localhost/up":   spec.CheckHeaders,
	} {
		if got := spec.HeadersOf(Check{Kind: CheckHTTP, Target: target}); !slices.Equal(got, want) {
			t.Errorf("%s: got %v, want %v", target, got, want)
		}
	}
}
