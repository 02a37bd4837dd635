package ctl

import (
	"fmt"
	"math"
	"strconv"
	"strings"

	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/rpc"
)

// pyStr formats an XML-RPC value as Python's str() does.
func pyStr(v any) string {
	if s, ok := v.(string); ok {
		return s
	}
	return pyRepr(v)
}

// pyRepr formats an XML-RPC value as Python's repr() does.
func pyRepr(v any) string {
	switch v := v.(type) {
	case nil:
		return "None"
	case bool:
		if v {
			return "True"
		}
		return "False"
	case string:
		return ini.Repr(v)
	case float64:
		return pyFloat(v)
	case []any:
		return "[" + pyJoin(v) + "]"
	case rpc.Map:
		members := make([]string, len(v))
		for i, m := range v {
			members[i] = ini.Repr(m.Name) + ": " + pyRepr(m.Value)
		}
		return "{" + strings.Join(members, ", ") + "}"
	}
	// Only integers remain, because no server sends dates or base64 in response to these commands.
	return fmt.Sprint(v)
}

func pyJoin(values []any) string {
	texts := make([]string, len(values))
	for i, v := range values {
		texts[i] = pyRepr(v)
	}
	return strings.Join(texts, ", ")
}

// pyFloat formats f as Python's repr() does: with the fewest digits that identify f, and with an exponent if
// the magnitude is below 1e-4 or at least 1e16.
func pyFloat(f float64) string {
	switch {
	case math.IsNaN(f):
		return "nan"
	case math.IsInf(f, 0):
		return strings.TrimPrefix(strings.ToLower(strconv.FormatFloat(f, 'g', -1, 64)), "+")
	}
	if a := math.Abs(f); a != 0 && (a < 1e-4 || a >= 1e16) {
		return strconv.FormatFloat(f, 'e', -1, 64)
	}
	s := strconv.FormatFloat(f, 'f', -1, 64)
	if !strings.Contains(s, ".") {
		s += ".0"
	}
	return s
}
