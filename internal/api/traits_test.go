package api

import (
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/apps/methods"
	"github.com/supvisors/supvisors/rpc"
)

func TestTraitsMatchTheTable(t *testing.T) {
	var names []string
	for _, m := range allMethods(methods.Declarations()) {
		if !strings.HasPrefix(m.Name, ops.Prefix) {
			continue
		}
		names = append(names, m.Name)
		if m.Access == rpc.Read && !ops.TraitsOf(m.Name).IsReadOnly && !ops.TraitsOf(m.Name).Delegates {
			t.Errorf("the role read may call %s, which is not declared as read-only", m.Name)
		}
	}
	slices.Sort(names)
	if declared := ops.Methods(); !slices.Equal(names, declared) {
		t.Errorf("the table has the methods\n%v\nbut package ops declares\n%v", names, declared)
	}
}
