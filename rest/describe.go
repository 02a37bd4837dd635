package rest

import (
	"fmt"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/rpc"
)

// DescribeRoutes returns a line of documentation for each route of a method. A line has the HTTP method and a URI
// template (RFC 6570), such as "POST /supervisor/startProcess/{name}{?wait}". An argument that is in the request body,
// or that the route fixes, follows in parentheses.
func DescribeRoutes(m *rpc.Method) (lines []string) {
	if m.AliasOf != "" {
		return []string{"POST /rpc/" + m.Name}
	}
	list, isSpecial := variants[m.Name]
	if !isSpecial {
		list = []variant{{}}
	}
	for _, v := range list {
		lines = append(lines, newRoute(m, v).describe(""))
	}
	return lines
}

// describe returns the line for a route that clients reach below a path prefix.
func (r *route) describe(prefix string) string {
	var query []string
	for _, p := range r.documentedParams() {
		if p.where == "query" {
			query = append(query, p.name)
		}
	}
	line := r.verb + " " + prefix + r.path
	if query != nil {
		line += "{?" + strings.Join(query, ",") + "}"
	}
	for _, s := range r.sources {
		switch s.from {
		case inBody:
			line += fmt.Sprintf(" (the body is %s)", s.name)
		case inField:
			if !slices.Contains(query, s.name) {
				line += fmt.Sprintf(" (%s is a member of a JSON body)", s.name)
			}
		case fixedValue:
			line += fmt.Sprintf(" (%s is %v)", s.name, s.value)
		}
	}
	return line
}
