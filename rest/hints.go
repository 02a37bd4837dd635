package rest

import (
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/lib/pattern"
)

const (
	loginHint = "Send a valid login (curl -u USER:PASSWORD) or token (curl --oauth2-bearer TOKEN). " +
		"An admin creates a token with supervisorctl token create."
	arrayHint = "Send a JSON array as the body. The parameters of a method stand in their order, without names: " +
		`curl -d '["web", true]'.`
	multicallHint = `Send a JSON array of calls: curl -d '[{"methodName": "supervisor.getState", "params": []}]'.`
	otherAPIHint  = "The device API and the agent API are served only on the port of a [rest] section " +
		"with apis=device or apis=agent."
)

// maxHintedName is the length of the longest name that is compared with the known names. It limits the work for a hint.
const maxHintedName = 64

// suggestVerb returns the hint for a request to a route that needs another HTTP method.
func suggestVerb(verb string) string {
	if verb == http.MethodGet {
		return "Use GET, with any options in the query: run curl without -X and -d."
	}
	return fmt.Sprintf("Use %[1]s: curl -X %[1]s.", verb)
}

// suggestBody returns the hint for a request to path whose body should have been JSON.
func suggestBody(path string) string {
	if path == "/system/multicall" {
		return multicallHint
	}
	return arrayHint
}

// suggestMethod returns the hint for the name of a method that does not exist.
func (g *Gateway) suggestMethod(name string) string {
	hint := "GET " + g.cfg.Prefix + "/system/listMethods lists all methods."
	if similar := g.findSimilarRoutes(name); len(similar) > 0 {
		return "Did you mean " + similar[0].method.Name + "? " + hint
	}
	return hint
}

// suggestPath returns the hint for a path without a route.
func (g *Gateway) suggestPath(path string) string {
	hint := "The page " + g.cfg.Prefix + uiPath + " lists all routes."
	var lines []string
	for _, r := range g.findSimilarRoutes(path) {
		lines = append(lines, r.describe(g.cfg.Prefix))
	}
	if lines != nil {
		hint = "Did you mean " + strings.Join(lines, " or ") + "? " + hint
	}
	if root, _, _ := strings.Cut(strings.TrimPrefix(path, "/"), "/"); !slices.Contains(Roots(), root) {
		hint += " " + otherAPIHint
	}
	return hint
}

// findSimilarRoutes returns the routes that a mistaken path or method name most likely means. It prefers the routes of
// the given namespace.
func (g *Gateway) findSimilarRoutes(path string) []*route {
	namespace, name, hasArguments := splitPath(path)
	if len(name) > maxHintedName {
		return nil
	}
	byName := map[string][]*route{}
	for _, r := range g.routes {
		// A request for /supervisor/restart/web must not lead to the route that restarts the whole daemon.
		if hasArguments && len(r.sources) == 0 {
			continue
		}
		_, key, _ := splitPath(r.path)
		byName[key] = append(byName[key], r)
	}
	similar := byName[pattern.Nearest(name, slices.Collect(maps.Keys(byName)))]
	inNamespace := slices.DeleteFunc(slices.Clone(similar), func(r *route) bool {
		return !strings.HasPrefix(r.method.Name, namespace+".")
	})
	if len(inNamespace) > 0 {
		return inNamespace
	}
	return similar
}

// splitPath splits a path or the name of a method. It returns the same name for getState, get_state and state.
func splitPath(path string) (namespace, name string, hasArguments bool) {
	name = strings.ToLower(strings.Trim(path, "/"))
	if i := strings.IndexAny(name, "/."); i >= 0 {
		namespace, name = name[:i], name[i+1:]
	}
	name, _, hasArguments = strings.Cut(name, "/")
	name = strings.ReplaceAll(strings.ReplaceAll(name, "_", ""), "-", "")
	return namespace, strings.TrimPrefix(name, "get"), hasArguments
}
