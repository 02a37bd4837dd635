package reference

import (
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/rest"
	"github.com/supvisors/supvisors/rpc"
)

// Page returns the manual's reference of the given namespaces in Markdown: their methods, and the structs that those
// return.
func Page(table *rpc.Table, shown ...string) string {
	var b strings.Builder
	b.WriteString("\n## Faults of every method\n\n")
	writeFaults(&b, commonFaults())
	methods := slices.DeleteFunc(listMethods(table), func(m *rpc.Method) bool {
		namespace, _, _ := strings.Cut(m.Name, ".")
		return !slices.Contains(shown, namespace)
	})
	for _, namespace := range shown {
		writeNamespace(&b, namespace, methods)
	}
	b.WriteString("\n## Structs\n")
	structs := resultStructs(methods...)
	slices.SortFunc(structs, func(x, y reflect.Type) int { return strings.Compare(structName(x), structName(y)) })
	for _, t := range structs {
		fmt.Fprintf(&b, "\n### %s\n\n| member | type | meaning |\n|---|---|---|\n", structName(t))
		for _, m := range listMembers(t) {
			fmt.Fprintf(&b, "| `%s` | %s | %s |\n", m.Name, describeType(m.Type, linkStruct), escape(m.meaning))
		}
	}
	return b.String()
}

// namespaces lists the RPC namespaces that the manual shows.
var namespaces = []string{"supervisor", "supvisors", "ops", "system"}

func listMethods(table *rpc.Table) (methods []*rpc.Method) {
	for _, name := range table.Names() {
		m, _ := table.Lookup(name)
		methods = append(methods, m)
	}
	return methods
}

// writeNamespace writes an index of those methods that are in the namespace, and a section for each.
func writeNamespace(b *strings.Builder, namespace string, methods []*rpc.Method) {
	var links []string
	var sections strings.Builder
	for _, m := range methods {
		if name, ok := strings.CutPrefix(m.Name, namespace+"."); ok {
			links = append(links, linkHeading(name, m.Name))
			writeMethod(&sections, m)
		}
	}
	fmt.Fprintf(b, "\n## %s\n\n%s\n%s", namespace, strings.Join(links, ",\n"), sections.String())
}

func writeMethod(b *strings.Builder, m *rpc.Method) {
	fmt.Fprintf(b, "\n### %s\n\n%s\n\n- Role: %s\n", m.Name, escape(m.Doc), describeRole(m))
	for _, route := range rest.DescribeRoutes(m) {
		fmt.Fprintf(b, "- REST: `%s`\n", route)
	}
	for _, p := range m.Params {
		fmt.Fprintf(b, "- Argument `%s` (%s): %s\n", p.Name, p.TypeWord(), escape(describeParam(p)))
		for _, option := range p.Members {
			fmt.Fprintf(b, "  - `%s` (%s): %s\n", option.Name, option.TypeWord(), escape(describeParam(option)))
		}
	}
	fmt.Fprintf(b, "- Result (%s): %s\n", describeResultType(m, linkStruct), escape(m.Result.Doc))
	writeFaults(b, ownFaults(m))
}

func writeFaults(b *strings.Builder, faults []fault) {
	if len(faults) == 0 {
		b.WriteString("- Faults: only [those of every method](#faults-of-every-method)\n")
	}
	for _, f := range faults {
		fmt.Fprintf(b, "- Fault %d `%s`: %s\n", f.code, f.name, escape(f.cause))
	}
}

func linkStruct(t reflect.Type) string { return linkHeading(structName(t), structName(t)) }

func linkHeading(text, heading string) string {
	return "[" + text + "](#" + strings.ToLower(strings.ReplaceAll(heading, ".", "")) + ")"
}

// escape protects the characters of a plain text that Markdown would interpret.
func escape(text string) string {
	return strings.NewReplacer("*", `\*`, "|", `\|`, "<", `\<`).Replace(text)
}
