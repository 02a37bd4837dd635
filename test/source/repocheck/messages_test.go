package repocheck

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// allowedSearches lists, by file, the phrases that code may search for. Our own messages do not belong here: give
// them a typed kind. The texts of earlier releases belong in a file named legacy.go.
var allowedSearches = map[string][]string{
	// Texts and formats of other software.
	"internal/cli/importer/draft/tree.go":    {"unmarshal errors: "},
	"internal/ctl/console/secret.go":         {"-----BEGIN ", "-----END "},
	"internal/ctl/secrets_value.go":          {"ECHO is on.", "ECHO is off."},
	"internal/daemon/trust/key.go":           {"PUBLIC KEY", "RSA PUBLIC KEY"},
	"internal/state/history/crash/oom.go":    {"Killed process "},
	"internal/state/history/auditlog/key.go": {"EC PRIVATE KEY"},
	"internal/access/listener/hostheader.go": {" HTTP/1.1"},
	"internal/cluster/node/gossip/rejoin.go": {"reset by peer"},
	"internal/operate/dashboard/confine.go":  {"POST "},
	"internal/config/lint/comment.go":        {"echo "},
	"rest/agent/trust.go":                    {"PUBLIC KEY", "RSA PUBLIC KEY"},
	"rules/pattern.go":                       {"error parsing regexp: ", " in `"},
	"rules/xmltree.go":                       {"invalid UTF-8"},

	"internal/apps/ingress/acme/certificate.go": {"PRIVATE KEY", "ENCRYPTED PRIVATE KEY"},
	"internal/supervisor/cgroup/freezer.go":     {"frozen 1"},

	// The stack traces of other languages.
	"internal/state/history/crash/trace.go": {`  File "`},
	"internal/supervisor/child/tail.go":     {"at ", "from ", "Stack trace:"},

	// Shell words in imported files.
	"internal/cli/importer/compose/compose.go": {"exec "},
	"internal/cli/importer/crontab/host.go":    {"export "},

	// Shell words in the commands of a user's project.
	"internal/ctl/scaffold/buildresults.go": {"cd ", "next start"},
	"internal/ctl/scaffold/devservers.go":   {"cd "},
	"internal/ctl/scaffold/node.go":         {"--env-file ", "node "},

	// This only shortens a text for a narrow column.
	"internal/ctl/status_row.go": {"it is "},
}

// phrase matches a word with a space beside it.
var phrase = regexp.MustCompile(`[A-Za-z]{2} | [A-Za-z]{2}`)

// searchFunctions matches the functions of the packages strings and bytes that look for their second argument.
var searchFunctions = regexp.MustCompile(
	`^(Contains|Count|Cut(Prefix|Suffix)?|EqualFold|Has(Prefix|Suffix)|(Last)?Index|Replace(All)?|Split(N|Seq)?|Trim(Prefix|Suffix))$`)

// TestCodeDoesNotSearchMessages keeps behaviour independent of the wording of messages.
func TestCodeDoesNotSearchMessages(t *testing.T) {
	for name, file := range goFiles(t) {
		if !isProduct(name) || path.Base(name) == "legacy.go" {
			continue
		}
		for pos, text := range searchedPhrases(file) {
			if !slices.Contains(allowedSearches[name], text) {
				t.Errorf("%s searches for %q: decide by a type or a constant, or add a foreign format to allowedSearches",
					positions.Position(pos), text)
			}
		}
	}
}

func TestSearchedPhrases(t *testing.T) {
	for statement, want := range map[string]int{
		`_ = strings.Contains(s, "is lost")`:        1,
		`_ = strings.HasPrefix(s, name + " lost")`:  1,
		`_ = bytes.Index(b, []byte("is lost"))`:     1,
		`_ = s == "unknown option"`:                 1,
		`switch s { case "ok", "unknown option": }`: 1,
		`_ = strings.Cut(s, ": ")`:                  0,
		`_ = strings.TrimSuffix("it is " + s, ",")`: 0,
		`_ = errors.New("it is lost")`:              0,
	} {
		t.Run(statement, func(t *testing.T) {
			file, err := parser.ParseFile(token.NewFileSet(), "", "package p; func f() { "+statement+" }", 0)
			if err != nil {
				t.Fatal(err)
			}
			if got := searchedPhrases(file); len(got) != want {
				t.Errorf("got %v, want %d phrases", got, want)
			}
		})
	}
}

// isProduct reports whether a file is part of the released programs.
func isProduct(name string) bool {
	top, _, _ := strings.Cut(name, "/")
	return !strings.HasSuffix(name, "_test.go") && !strings.HasSuffix(path.Dir(name), "test") &&
		!strings.HasPrefix(name, "internal/testutil/") && !slices.Contains([]string{"examples", "test", "tools"}, top)
}

// searchedPhrases returns the phrases that a file searches for or compares with, by their position.
func searchedPhrases(file *ast.File) map[token.Pos]string {
	found := map[token.Pos]string{}
	ast.Inspect(file, func(node ast.Node) bool {
		switch node := node.(type) {
		case *ast.CallExpr:
			if isSearch(node) {
				collectPhrases(found, node.Args[1])
			}
		case *ast.BinaryExpr:
			if node.Op == token.EQL || node.Op == token.NEQ {
				collectPhrases(found, node.X, node.Y)
			}
		case *ast.CaseClause:
			collectPhrases(found, node.List...)
		}
		return true
	})
	return found
}

func isSearch(call *ast.CallExpr) bool {
	function, ok := call.Fun.(*ast.SelectorExpr)
	if !ok || len(call.Args) < 2 {
		return false
	}
	pkg, ok := function.X.(*ast.Ident)
	return ok && (pkg.Name == "strings" || pkg.Name == "bytes") && searchFunctions.MatchString(function.Sel.Name)
}

// collectPhrases adds the literals that are phrases to found. It looks into concatenations and conversions to []byte.
func collectPhrases(found map[token.Pos]string, expressions ...ast.Expr) {
	for _, e := range expressions {
		switch e := e.(type) {
		case *ast.BasicLit:
			if text, err := strconv.Unquote(e.Value); err == nil && phrase.MatchString(text) {
				found[e.Pos()] = text
			}
		case *ast.BinaryExpr:
			if e.Op == token.ADD {
				collectPhrases(found, e.X, e.Y)
			}
		case *ast.CallExpr:
			if _, ok := e.Fun.(*ast.ArrayType); ok {
				collectPhrases(found, e.Args...)
			}
		}
	}
}
