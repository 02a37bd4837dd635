package repocheck

import (
	"go/ast"
	"io/fs"
	"regexp"
	"strings"
	"testing"
)

// contributorPages are the pages that guide a reader through the code.
var contributorPages = []string{"ARCHITECTURE.md", "CONTRIBUTING.md", "SECURITY.md"}

var (
	codeSpan   = regexp.MustCompile("`([^`\n]+)`")
	linkTarget = regexp.MustCompile(`\]\(([^):#]+)[)#]`)
	// A path has a slash and no space.
	pathSpan = regexp.MustCompile(`^[\w.-]+/[\w./-]*$`)
	// An identifier is written as package.Name or package.Type.Method, and a test by its name alone.
	identifierSpan = regexp.MustCompile(`^([a-z]+(\.\w+){1,2}|Test\w+)$`)
	makeSpan       = regexp.MustCompile(`^make ([a-z0-9-]+)`)
)

// TestPagesNameWhatExists fails when a rename leaves one of the pages behind.
func TestPagesNameWhatExists(t *testing.T) {
	identifiers := declaredIdentifiers(t)
	makefile := readFile(t, "Makefile")
	for _, page := range contributorPages {
		t.Run(page, func(t *testing.T) {
			text := readFile(t, page)
			for _, link := range linkTarget.FindAllStringSubmatch(text, -1) {
				if !exists(link[1]) {
					t.Errorf("the link to %s leads nowhere", link[1])
				}
			}
			for _, match := range codeSpan.FindAllStringSubmatch(text, -1) {
				span := match[1]
				target := makeSpan.FindStringSubmatch(span)
				switch {
				case exists(span), strings.HasPrefix(span, "bin/"): // The build creates bin.
				case pathSpan.MatchString(span):
					t.Errorf("there is no file or folder %s", span)
				case identifierSpan.MatchString(span) && !identifiers[span]:
					t.Errorf("no Go file declares %s", span)
				case target != nil && !strings.Contains(makefile, "\n"+target[1]+":"):
					t.Errorf("the Makefile has no target %s", target[1])
				}
			}
		})
	}
}

func readFile(t *testing.T, name string) string {
	t.Helper()
	text, err := fs.ReadFile(repository, name)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func exists(name string) bool {
	_, err := fs.Stat(repository, strings.TrimSuffix(name, "/"))
	return err == nil
}

// declaredIdentifiers returns all top-level declarations of the repository in the forms of identifierSpan.
func declaredIdentifiers(t *testing.T) map[string]bool {
	declared := map[string]bool{}
	for _, file := range goFiles(t) {
		prefix := file.Name.Name + "."
		ast.Inspect(file, func(node ast.Node) bool {
			switch node := node.(type) {
			case *ast.FuncDecl:
				declared[prefix+receiverPrefix(node)+node.Name.Name] = true
				if strings.HasPrefix(node.Name.Name, "Test") {
					declared[node.Name.Name] = true
				}
			case *ast.TypeSpec:
				declared[prefix+node.Name.Name] = true
			case *ast.ValueSpec:
				for _, name := range node.Names {
					declared[prefix+name.Name] = true
				}
			case *ast.File, *ast.GenDecl:
				return true
			}
			return false
		})
	}
	return declared
}

// receiverPrefix returns the name of a method's type and a dot. It returns "" for a function.
func receiverPrefix(function *ast.FuncDecl) string {
	if function.Recv == nil {
		return ""
	}
	receiver := function.Recv.List[0].Type
	if pointer, ok := receiver.(*ast.StarExpr); ok {
		receiver = pointer.X
	}
	if name, ok := receiver.(*ast.Ident); ok {
		return name.Name + "."
	}
	return "[generic]."
}
