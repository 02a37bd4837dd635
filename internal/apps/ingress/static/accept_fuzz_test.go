package static

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
)

// FuzzAccept checks that only the weight of its own item decides about a value, whatever the other items are.
func FuzzAccept(f *testing.F) {
	f.Add("*/*;q=0.8, text/*", uint16(0))
	f.Add("application/xml;q=0", uint16(1))
	f.Fuzz(func(t *testing.T, others string, thousandths uint16) {
		acceptsHTML := func(lines ...string) bool {
			return accepts(&http.Request{Header: http.Header{"Accept": lines}}, "Accept", "text/html")
		}
		weight := float64(thousandths%1001) / 1000
		item := fmt.Sprintf(" Text/HTML ; Q=%.3f ", weight)
		if acceptsHTML(item+","+others) != (weight > 0) {
			t.Errorf("later items change the meaning of %q", item)
		}
		isNamed := strings.Contains(strings.ToLower(others), "text/html")
		if (acceptsHTML(others) || acceptsHTML(others, item) != (weight > 0)) && !isNamed {
			t.Errorf("items for other types change the meaning of %q", item)
		}
	})
}
