package reference

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/rpc"
)

// Check returns a message for everything that the reference of a table would lack, and for each entry of the embedded
// files that describes nothing in the table.
func Check(table *rpc.Table) (problems []string) {
	methods := listMethods(table)
	for _, m := range methods {
		problems = append(problems, checkMethod(m)...)
	}
	return slices.Concat(problems, checkMembers(methods), checkFaults(table))
}

func checkMethod(m *rpc.Method) (problems []string) {
	require := func(isPresent bool, what string) {
		if !isPresent {
			problems = append(problems, m.Name+" lacks "+what)
		}
	}
	namespace, _, _ := strings.Cut(m.Name, ".")
	require(slices.Contains(namespaces, namespace), "a namespace that the page lists")
	require(m.Doc != "", "a description")
	require(m.Result.Doc != "", "a description of its result")
	require(m.Result.Type != nil, "the type of its result")
	require(len(faultGlossary.lookup(cmp.Or(m.AliasOf, m.Name))) > 0, "an entry in faults.txt")
	for _, p := range m.Params {
		require(p.Doc != "", "the meaning of the argument "+p.Name)
		for _, option := range p.Members {
			require(option.Doc != "", "the meaning of the option "+option.Name)
		}
	}
	return problems
}

func checkMembers(methods []*rpc.Method) (problems []string) {
	names := map[string][]string{} // names maps each struct to its members.
	for _, t := range resultStructs(methods...) {
		subject := structName(t)
		if names[subject] != nil {
			problems = append(problems, "two structs have the name "+subject)
		}
		for _, m := range listMembers(t) {
			names[subject] = append(names[subject], m.Name)
			if m.meaning == "" {
				problems = append(problems, fmt.Sprintf("members.txt lacks %s of %s", m.Name, subject))
			}
		}
	}
	for d := range memberGlossary.all() {
		if !slices.Contains(names[d.subject], d.term) {
			problems = append(problems, fmt.Sprintf("members.txt has %s of %s, which no result has", d.term, d.subject))
		}
	}
	return problems
}

func checkFaults(table *rpc.Table) (problems []string) {
	for d := range faultGlossary.all() {
		if _, exists := table.Lookup(d.subject); !exists && d.subject != everyMethod {
			problems = append(problems, "faults.txt has the unknown method "+d.subject)
		}
		isNamed := func(code int) bool { return rpc.FaultName(code) == d.term }
		if d.term != noFaults && (d.meaning == "" || !slices.ContainsFunc(rpc.FaultCodes(), isNamed)) {
			problems = append(problems, fmt.Sprintf("faults.txt: %s of %s is unknown or has no cause", d.term, d.subject))
		}
	}
	return problems
}
