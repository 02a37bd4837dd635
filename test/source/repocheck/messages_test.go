package repocheck

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"maps"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// allowedSearches lists, by file, the phrases that code may search for. Our own messages do not belong here: give
// them a typed kind. The texts of earlier releases belong in a file named legacy.go, or release07.go.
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

	// Linux's mark for a deleted file.
	"internal/apps/ingress/static/site.go":   {" (deleted)"},
	"internal/supervisor/leftover/marker.go": {" (deleted)"},

	// The system's messages for errors.
	"internal/lib/disk/remedy.go": {"syscall.ENOSPC.Error()", "errno.Error()"},

	// The first bytes of files, and marks in stored values.
	"internal/apps/appdata/datadir/contents.go": {"SQLite format 3\x00"},
	"internal/apps/appdata/snapshot/index.go":   {"supvisors data index 1\n"},
	"internal/config/datamark.go":               {"\n# Supvisors applies its rules for declared data to this version.\n"},
	"internal/apps/archive/delta/signature.go":  {"supvisors signature 1\n"},
	"internal/cluster/settings/badpages.go":     {" (never served)", " (unavailable)"},

	// The reason that Python Supvisors gives too.
	"internal/cluster/planned.go": {"No resource available"},
	"internal/cluster/retry.go":   {"No resource available"},

	// The kinds of XML-RPC faults, which have no member for one.
	"internal/api/ops/refusal.go": {`; (\S+): it is DRAINING\b`},

	// These only change how a text is shown.
	"internal/api/ops/progress/failure.go": {"e.Error()"},
	"internal/config/problem.go":           {"err.Error()"},
	"internal/ctl/mcp/result.go":           {`^.*?(?:\| |: |; |waiting for )`},
	"internal/ctl/upload/appfile.go":       {" (file: "},
	"internal/ctl/status_row.go":           {"it is "},
	"internal/operate/dashboard/render.go": {" (process log may have details)"},
}

// allowedConstants lists the phrases that are values of their own, such as a key or a command, which any file may look
// for. Other nodes and releases may know them, so their words must not change.
var allowedConstants = []string{
	"a majority of the voters",
	"cron job",
	`echo "edit supvisors.conf: [program:web] needs the command that starts your server" >&2 && exit 1`,
	"it has isolated this instance",
	"python3 -m venv .venv",
	"rejected secrets",
	"supervisorctl ",
	"the daemon ended or was upgraded in the middle of it",
}

// foreignPatterns lists the files whose regular expressions match the commands, files and output of other software.
var foreignPatterns = []string{
	"internal/api/doctor/protection.go",
	"internal/apps/archive/lfs.go",
	"internal/apps/deploy/missingtool.go",
	"internal/config/lint/comment.go",
	"internal/config/lint/leases.go",
	"internal/ctl/scaffold/buildresults.go",
	"internal/ctl/scaffold/devservers.go",
	"internal/ctl/scaffold/draft.go",
	"internal/ctl/scaffold/htaccess.go",
	"internal/ctl/scaffold/procfile.go",
	"internal/ctl/scaffold/survey.go",
	"internal/state/history/crash/conflict.go",
	"internal/state/history/crash/trace.go",
}

// phrase matches a word with a space beside it.
var phrase = regexp.MustCompile(`[A-Za-z]{2} | \(?[A-Za-z]{2}`)

// searchFunctions matches the functions of the packages strings and bytes that look for their second argument.
var searchFunctions = regexp.MustCompile(
	`^(Contains|Count|Cut(Prefix|Suffix)?|EqualFold|Has(Prefix|Suffix)|(Last)?Index|Replace(All)?|Split(N|Seq)?|Trim(Prefix|Suffix))$`)

// compileFunctions matches the functions of package regexp whose first argument is a pattern.
var compileFunctions = regexp.MustCompile(`^((Must)?Compile|Match(String)?)$`)

// TestCodeDoesNotSearchMessages keeps behaviour independent of the wording of messages.
func TestCodeDoesNotSearchMessages(t *testing.T) {
	files := maps.Clone(goFiles(t))
	maps.DeleteFunc(files, func(name string, _ *ast.File) bool { return !isProduct(name) })
	names := indexNames(files)
	for name, file := range files {
		if base := path.Base(name); base == "legacy.go" || base == "release07.go" {
			continue
		}
		for _, s := range names.findSearches(source{name: name, file: file}) {
			isForeign := s.isPattern && slices.Contains(foreignPatterns, name)
			isListed := slices.Contains(allowedSearches[name], s.text) || slices.Contains(allowedConstants, s.text)
			if !isForeign && !isListed {
				t.Errorf("%s searches for %q: decide by a typed kind, or add a foreign format to allowedSearches",
					positions.Position(s.pos), s.text)
			}
		}
	}
}

func TestFindSearches(t *testing.T) {
	const other = `package q; type Kind string; const (Lost = "is " + "lost"; Gone Kind = "is gone"; Colon = ": ")`
	const header = `package p; import (renamed "` + module + `q"; "` + module + `q"); const lost = q.Lost; `
	for statement, want := range map[string]bool{
		`_ = strings.Contains(s, "is lost")`:                            true,
		`_ = strings.HasPrefix(s, name + " lost")`:                      true,
		`_ = bytes.Index(b, []byte("is lost"))`:                         true,
		`_ = s == "unknown option"`:                                     true,
		`switch s { case "ok", "unknown option": }`:                     true,
		`_ = strings.Contains(s, lost)`:                                 true,
		`_ = strings.Contains(s, q.Lost)`:                               true,
		`_ = s == renamed.Lost`:                                         true,
		`const local = "is lost"; _ = strings.Contains(s, local)`:       true,
		`row := T{phrase: q.Lost}; _ = strings.Contains(s, row.phrase)`: true,
		`_ = strings.Contains(s, string(q.Gone))`:                       true,
		`_ = strings.Contains(s, syscall.ENOSPC.Error())`:               true,
		`_ = regexp.MustCompile("(.+): it is DRAINING")`:                true,
		`_ = regexp.MustCompile("^" + regexp.QuoteMeta(q.Lost))`:        true,
		`_ = regexp.MustCompile("^[a-z]+ [0-9]+$")`:                     false,
		`_ = s == local }; func g() { const local = "is lost"`:          false,
		`_ = kind == q.Gone`:                                            false,
		`_ = strings.Cut(s, q.Colon)`:                                   false,
		`_ = strings.TrimSuffix("it is " + s, ",")`:                     false,
		`_ = errors.New(lost)`:                                          false,
	} {
		t.Run(statement, func(t *testing.T) {
			files, set := map[string]*ast.File{}, token.NewFileSet()
			texts := map[string]string{"p/p.go": header + "func f() { " + statement + " }", "q/q.go": other}
			for name, text := range texts {
				file, err := parser.ParseFile(set, name, text, parser.SkipObjectResolution)
				if err != nil {
					t.Fatal(err)
				}
				files[name] = file
			}
			got := indexNames(files).findSearches(source{name: "p/p.go", file: files["p/p.go"]})
			if len(got) > 0 != want {
				t.Errorf("got %v, want a search: %v", got, want)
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

// module is what an import path has before the folder of a package.
const module = "github.com/supvisors/supvisors/"

// A source is a parsed file with its path.
type source struct {
	name string
	file *ast.File
}

// importedFolder returns the folder of the package that the file imports under a name, or "".
func (s source) importedFolder(name string) string {
	for _, spec := range s.file.Imports {
		folder := strings.TrimPrefix(strings.Trim(spec.Path.Value, `"`), module)
		if spec.Name == nil && path.Base(folder) == name || spec.Name != nil && spec.Name.Name == name {
			return folder
		}
	}
	return ""
}

// A definition is an expression that a name stands for.
type definition struct {
	in      source
	value   ast.Expr
	isTyped bool
	// scope is the function that declares a constant, or nil.
	scope *ast.FuncDecl
}

// A nameIndex has the constants of all packages under "FOLDER.NAME", and the values that the literals of a file give to
// a field under "FILE.NAME". A key may have several definitions.
type nameIndex map[string][]definition

func indexNames(files map[string]*ast.File) nameIndex {
	index := nameIndex{}
	for name, file := range files {
		for _, decl := range file.Decls {
			index.addNames(source{name: name, file: file}, decl)
		}
	}
	return index
}

func (index nameIndex) addNames(in source, top ast.Decl) {
	function, _ := top.(*ast.FuncDecl)
	ast.Inspect(top, func(node ast.Node) bool {
		if pair, ok := node.(*ast.KeyValueExpr); ok {
			key := in.name + "." + types.ExprString(pair.Key)
			index[key] = append(index[key], definition{in: in, value: pair.Value})
		}
		if decl, ok := node.(*ast.GenDecl); ok && decl.Tok == token.CONST {
			for _, spec := range decl.Specs {
				spec := spec.(*ast.ValueSpec)
				for i, value := range spec.Values {
					key := path.Dir(in.name) + "." + spec.Names[i].Name
					d := definition{in: in, value: value, isTyped: spec.Type != nil, scope: function}
					index[key] = append(index[key], d)
				}
			}
		}
		return true
	})
}

// A search is a place that looks for a phrase, or compares with it.
type search struct {
	pos       token.Pos
	text      string
	isPattern bool
}

type searchKind int

const (
	bySubstring searchKind = iota
	byComparison
	byPattern
)

// findSearches returns the searches of a file.
func (index nameIndex) findSearches(in source) (found []search) {
	add := func(how searchKind, expressions ...ast.Expr) {
		for _, e := range expressions {
			r := resolver{index: index, isComparison: how == byComparison, seen: map[ast.Expr]bool{}}
			for _, text := range r.listPhrases(in, e) {
				found = append(found, search{pos: e.Pos(), text: text, isPattern: how == byPattern})
			}
		}
	}
	ast.Inspect(in.file, func(node ast.Node) bool {
		switch node := node.(type) {
		case *ast.CallExpr:
			switch pkg, function, _ := strings.Cut(types.ExprString(node.Fun), "."); {
			case (pkg == "strings" || pkg == "bytes") && searchFunctions.MatchString(function) && len(node.Args) > 1:
				add(bySubstring, node.Args[1])
			case pkg == "regexp" && compileFunctions.MatchString(function):
				add(byPattern, node.Args[0])
			}
		case *ast.BinaryExpr:
			// A name that is compared with "" is a variable, even if it shadows a constant.
			if (node.Op == token.EQL || node.Op == token.NEQ) && types.ExprString(node.Y) != `""` {
				add(byComparison, node.X, node.Y)
			}
		case *ast.CaseClause:
			add(byComparison, node.List...)
		}
		return true
	})
	return found
}

// A resolver follows the names in one expression.
type resolver struct {
	index nameIndex
	// isComparison is true for an operand of == or a case. There, a typed constant is a kind, and a field is data.
	isComparison bool
	seen         map[ast.Expr]bool
}

// listPhrases returns the phrases of which an expression consists. It looks into concatenations, conversions, constants
// and the rows of tables. A search for the text of an error counts as a phrase, which is the call itself.
func (r resolver) listPhrases(in source, e ast.Expr) []string {
	if r.seen[e] {
		return nil
	}
	r.seen[e] = true
	switch e := e.(type) {
	case *ast.BasicLit:
		if text, err := strconv.Unquote(e.Value); err == nil && phrase.MatchString(text) {
			return []string{text}
		}
	case *ast.BinaryExpr:
		if e.Op == token.ADD {
			return append(r.listPhrases(in, e.X), r.listPhrases(in, e.Y)...)
		}
	case *ast.CallExpr:
		switch function := types.ExprString(e.Fun); {
		case function == "[]byte", function == "string", function == "regexp.QuoteMeta":
			return r.listPhrases(in, e.Args[0])
		case strings.HasSuffix(function, ".Error") && !r.isComparison:
			return []string{function + "()"}
		}
	case *ast.Ident:
		return r.resolve(path.Dir(in.name)+"."+e.Name, e.Pos())
	case *ast.SelectorExpr:
		if folder := in.importedFolder(types.ExprString(e.X)); folder != "" {
			return r.resolve(folder+"."+e.Sel.Name, e.Pos())
		}
		if !r.isComparison {
			return r.resolve(in.name+"."+e.Sel.Name, e.Pos())
		}
	}
	return nil
}

func (r resolver) resolve(key string, use token.Pos) (phrases []string) {
	for _, d := range r.index[key] {
		isVisible := d.scope == nil || d.scope.Pos() <= use && use < d.scope.End()
		if isVisible && (!d.isTyped || !r.isComparison) {
			phrases = append(phrases, r.listPhrases(d.in, d.value)...)
		}
	}
	return phrases
}
