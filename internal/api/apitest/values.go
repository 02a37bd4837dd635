package apitest

import (
	"testing"

	"github.com/supvisors/supvisors/rpc"
)

// OK returns the expected successful result for one process of a call that acts on many.
func OK(group, name string) rpc.Map {
	return rpc.Map{
		{Name: "name", Value: name},
		{Name: "group", Value: group},
		{Name: "status", Value: 80},
		{Name: "description", Value: "OK"},
	}
}

// Failed returns the expected failed result for one process of a call that acts on many.
func Failed(group, name string, code int, text string) rpc.Map {
	return rpc.Map{
		{Name: "name", Value: name},
		{Name: "group", Value: group},
		{Name: "status", Value: code},
		{Name: "description", Value: text},
	}
}

// MemberNames returns the names of the members of an XML-RPC struct, in order.
func MemberNames(t *testing.T, v any) []string {
	t.Helper()
	m, ok := v.(rpc.Map)
	if !ok {
		t.Fatalf("%#v is no struct", v)
	}
	var names []string
	for _, member := range m {
		names = append(names, member.Name)
	}
	return names
}

// Member returns a member of an XML-RPC struct. It fails the test if the member is missing.
func Member(t *testing.T, v any, name string) any {
	t.Helper()
	value, ok := v.(rpc.Map).Get(name)
	if !ok {
		t.Fatalf("no member %s in %#v", name, v)
	}
	return value
}
