package reference

import (
	"fmt"
	"strings"

	"github.com/supvisors/supvisors/rest"
	"github.com/supvisors/supvisors/rpc"
)

// Help returns the text of system.methodHelp. As in Supervisor, whose format tools parse, it has a line with @param for
// each argument and one with @return. An indented line continues the tag before it.
func Help(m *rpc.Method) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s\n\nRole: %s\n", m.Doc, describeRole(m))
	for _, route := range rest.DescribeRoutes(m) {
		fmt.Fprintf(&b, "REST: %s\n", route)
	}
	b.WriteString("\n")
	for _, p := range m.Params {
		fmt.Fprintf(&b, "@param %s %s  %s\n", p.TypeWord(), p.Name, describeParam(p))
		for _, option := range p.Members {
			fmt.Fprintf(&b, "    %s (%s): %s\n", option.Name, option.TypeWord(), describeParam(option))
		}
	}
	fmt.Fprintf(&b, "@return %s result  %s\n", m.Result.Kind, m.Result.Doc)
	if exact := describeResultType(m, structName); exact != m.Result.Kind.String() {
		fmt.Fprintf(&b, "  Type: %s\n", exact)
	}
	for _, t := range resultStructs(m) {
		fmt.Fprintf(&b, "  Members of %s:\n", structName(t))
		for _, member := range listMembers(t) {
			fmt.Fprintf(&b, "    %s (%s): %s\n", member.Name, describeType(member.Type, structName), member.meaning)
		}
	}
	for _, f := range ownFaults(m) {
		fmt.Fprintf(&b, "@fault %d %s  %s\n", f.code, f.name, f.cause)
	}
	for _, f := range commonFaults() {
		fmt.Fprintf(&b, "@fault %d %s  (any method) %s\n", f.code, f.name, f.cause)
	}
	return b.String()
}
