package dashboard

import (
	"cmp"
	"flag"
	"fmt"
	"os"
	"reflect"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/api"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/cluster/discovery"
)

var update = flag.Bool("update", false, "write the types of the documents anew")

// TestDocuments checks that the type declarations for the JavaScript code match the Go API documents.
func TestDocuments(t *testing.T) {
	const file = "../../../test/system/webui/types/documents.d.ts"
	is := documents()
	if *update {
		if err := os.WriteFile(file, []byte(is), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if was, err := os.ReadFile(file); err != nil || string(was) != is {
		t.Errorf("%s is not what go test ./internal/operate/dashboard -run Documents -update makes it: %v", file, err)
	}
}

// documents returns TypeScript declarations of the API documents, such as Doc.Process.
func documents() string {
	var text strings.Builder
	text.WriteString("// Made by go test ./internal/operate/dashboard -run Documents -update.\ndeclare namespace Doc {\n")
	known := map[reflect.Type]bool{}
	var declare func(reflect.Type)
	var name func(reflect.Type) string
	name = func(t reflect.Type) string {
		switch t.Kind() {
		case reflect.Bool:
			return "boolean"
		case reflect.String:
			return "string"
		case reflect.Slice, reflect.Array:
			return name(t.Elem()) + "[]"
		case reflect.Map:
			return "Record<string, " + name(t.Elem()) + ">"
		case reflect.Pointer:
			return name(t.Elem())
		case reflect.Struct:
			declare(t)
			return t.Name()
		}
		return "number"
	}
	declare = func(t reflect.Type) {
		if known[t] {
			return
		}
		known[t] = true
		var lines []string
		for _, f := range reflect.VisibleFields(t) {
			tag, _, _ := strings.Cut(cmp.Or(f.Tag.Get("json"), f.Tag.Get("xmlrpc")), ",")
			if f.Anonymous || !f.IsExported() || tag == "" || tag == "-" {
				continue
			}
			lines = append(lines, fmt.Sprintf("%s: %s;", tag, name(f.Type)))
		}
		fmt.Fprintf(&text, "interface %s { %s }\n", t.Name(), strings.Join(lines, " "))
	}
	for _, document := range []any{
		Snapshot{},
		Change{},
		Sequence{},
		Stats{},
		LogChunk{},
		Found{},
		Usage{},
		Watching{},
		Plan{},
		Preview{},
		Forecast{},
		Entry{},
		Run{},
		Check{},
		Samples{},
		Activity{},
		User{},
		Limit{},
		ReleaseSection{},
		FileLine{},
		api.FailedVersion{},
		ops.FleetStatus{},
		ops.App{},
		api.ReplicatedProgram{},
		ops.ReleaseStatus{},
		ops.RolloutOutput{},
		ops.SecretInfo{},
		ops.SecretChange{},
		ops.Data{},
		ops.Owner{},
		ops.Voting{},
		discovery.Endpoint{},
	} {
		declare(reflect.TypeOf(document))
	}
	text.WriteString("}\n")
	return text.String()
}
