package reference

import (
	"cmp"
	"fmt"
	"reflect"
	"strings"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/rpc"
)

const (
	// everyMethod is the subject in faults.txt for the faults that any method can return.
	everyMethod = "*"
	// noFaults is the term in faults.txt for a method that has no faults of its own.
	noFaults = "none"
)

// describeRole says which role the caller of m needs.
func describeRole(m *rpc.Method) string {
	switch traits := ops.TraitsOf(m.Name); {
	case traits.Delegates, m.Name == "system.multicall":
		return "the role that each called method needs"
	case traits.AffectsAllNodes:
		return m.Access.Role() + ", on every node"
	}
	return m.Access.Role()
}

// describeParam returns the meaning of an argument or an option, with its values and its default.
func describeParam(p rpc.Param) string {
	var notes []string
	if p.Optional {
		notes = append(notes, "optional")
	}
	if p.Values != nil {
		notes = append(notes, "one of "+strings.Join(p.Values, ", "))
	}
	if p.Default != nil && p.Kind != rpc.Array && p.Kind != rpc.Struct && !reflect.ValueOf(p.Default).IsZero() {
		notes = append(notes, fmt.Sprint("default ", p.Default))
	}
	if notes == nil {
		return p.Doc
	}
	return p.Doc + " (" + strings.Join(notes, "; ") + ")"
}

// A fault is a fault code with the circumstances in which a method returns it.
type fault struct {
	code        int
	name, cause string
}

// ownFaults returns the faults of m, except for those that any method can return.
func ownFaults(m *rpc.Method) []fault {
	causes := faultGlossary.lookup(cmp.Or(m.AliasOf, m.Name))
	if ops.TraitsOf(m.Name).NeedsRunningDaemon {
		causes[rpc.FaultName(rpc.ShutdownState)] = "the daemon is shutting down or restarting"
	}
	return sortFaults(causes)
}

// commonFaults returns the faults that any method can return.
func commonFaults() []fault { return sortFaults(faultGlossary.lookup(everyMethod)) }

// sortFaults converts a map from fault names to causes into a list that is sorted by code. It skips unknown names.
func sortFaults(causes map[string]string) (faults []fault) {
	for _, code := range rpc.FaultCodes() {
		name := rpc.FaultName(code)
		if cause := causes[name]; cause != "" {
			faults = append(faults, fault{code: code, name: name, cause: cause})
		}
	}
	return faults
}
