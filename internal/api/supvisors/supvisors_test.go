package supvisors

import (
	"math"
	"testing"

	"github.com/supvisors/supvisors/rpc"
)

func TestInPython(t *testing.T) {
	for _, c := range []struct {
		value       any
		text, class string
	}{
		{nil, "None", "NoneType"},
		{false, "False", "bool"},
		{-0.25, "-0.25", "float"},
		{1e30, "1e+30", "float"},
		{math.Inf(-1), "-Inf", "float"},
		{7, "7", "int"},
		{[]any{}, "[...]", "list"},
		{rpc.Map{}, "{...}", "dict"},
	} {
		if text, class := formatAsPython(c.value); text != c.text || class != "<class '"+c.class+"'>" {
			t.Errorf("%#v: %s, %s", c.value, text, class)
		}
	}
}
