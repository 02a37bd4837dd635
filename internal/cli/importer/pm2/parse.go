package pm2

import (
	"cmp"
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"sync"

	"github.com/supvisors/supvisors/internal/cli/importer/draft"
)

func javaScriptHint(path string) string {
	script := fmt.Sprintf(`import(%q).then(m => console.log(JSON.stringify(m.default ?? m, null, 2)))`,
		draft.Absolute(path))
	return fmt.Sprintf("supvisors does not run JavaScript. Convert the file to JSON, and import that: node -e %s > %s",
		draft.Quote(script), draft.Quote(filepath.Join(filepath.Dir(path), "ecosystem.config.json")))
}

// JavaScriptError returns the error for an ecosystem file in JavaScript, which names the command that converts it.
func JavaScriptError(path string) error { return fmt.Errorf("%s:1: %s", path, javaScriptHint(path)) }

// NoteJavaScript reports an ecosystem file in JavaScript without an error, so that the rest of its folder is imported.
func NoteJavaScript(t *draft.Translation, path string) {
	if !draft.IsFile(filepath.Join(filepath.Dir(path), "ecosystem.config.json")) {
		s := &draft.Setting{File: path, Line: 1, Name: "file", Value: path}
		s.LeaveOut("%s", javaScriptHint(path))
		t.Settings = append(t.Settings, s)
	}
}

// Matches reports whether the content of a file looks like a PM2 ecosystem file or dump. It also accepts a file
// with a syntax error, so that the user gets an error with the line number.
func Matches(f draft.Source) bool {
	if isYAML(f) {
		apps, _, err := parse(f)
		return f.HasKey("apps") && (len(apps) > 0 || err != nil && strings.Contains(f.Text(), "script:"))
	}
	text := strictJSON(f.Text())
	if strings.IndexAny(strings.TrimSpace(text), "{[") != 0 {
		return false
	}
	if !strings.Contains(text, `"script"`) {
		return strings.Contains(text, `"pm_exec_path"`)
	}
	apps, _, _ := parse(f)
	return len(apps) > 0 || strings.Contains(text, `"apps"`)
}

func isYAML(f draft.Source) bool { return draft.Among(filepath.Ext(f.Path), ".yaml .yml") }

// parse returns the apps in a file, and the other top-level settings. The file holds one app or a list of apps,
// either at the top level or under the key "apps".
func parse(f draft.Source) (apps, others draft.Settings, err error) {
	var root *draft.Setting
	switch text := strictJSON(f.Text()); {
	case isYAML(f):
		root, err = draft.ParseYAML(f)
	case strings.TrimSpace(text) == "":
		return nil, nil, nil
	default:
		root, err = draft.ParseJSON(draft.Source{Path: f.Path, Lines: strings.Split(text, "\n")})
	}
	if err != nil {
		return nil, nil, err
	}
	if list := cmp.Or(root.Children.Last("apps"), root.Children.Last("pm2")); list != nil {
		others = root.Children.Without(list)
		root = list
	}
	apps = root.Children.Named("")
	if len(apps) == 0 && root.Children != nil {
		apps = draft.Settings{root}
	}
	for _, entry := range apps {
		if findScript(entry.Children).Or("") == "" {
			return nil, nil, entry.Errorf("the app has no script. Add one")
		}
	}
	return apps, others, nil
}

func findScript(all draft.Settings) *draft.Setting {
	return cmp.Or(all.Last("pm_exec_path"), all.Last("script", "exec"), all.Last("cmd", "command"))
}

// jsonToken matches a comment, a string in either kind of quotes, a word, or any other character that is not a blank.
var jsonToken = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`//.*|/\*(?s:.*?)\*/|"(?:[^"\\\n]|\\.)*"|'(?:[^'\\\n]|\\.)*'|[\w$]+|\S`)
})

// strictJSON rewrites the JavaScript that PM2 accepts in a JSON file: comments, trailing commas, single quotes and keys
// without quotes. Everything stays on its line, and all other syntax is left for the JSON parser to refuse.
func strictJSON(text string) string {
	var pieces []string        // Tokens and the blanks between them alternate.
	last, beforeLast := -1, -1 // These are the indexes of the latest two tokens.
	end := 0
	for _, span := range jsonToken().FindAllStringIndex(text, -1) {
		token := text[span[0]:span[1]]
		pieces = append(pieces, text[end:span[0]])
		end = span[1]
		switch {
		case strings.HasPrefix(token, "//"), strings.HasPrefix(token, "/*"):
			pieces = append(pieces, " "+strings.Repeat("\n", strings.Count(token, "\n")))
			continue
		case len(token) > 1 && token[0] == '\'':
			token = `"` + singleToDoubleQuotes().Replace(token[1:len(token)-1]) + `"`
		case token == ":" && last >= 0 && draft.ConsistsOf(pieces[last], draft.Letters+draft.Digits+"_$"):
			pieces[last] = `"` + pieces[last] + `"`
		case (token == "]" || token == "}") && beforeLast >= 0 && pieces[last] == "," &&
			!draft.Among(pieces[beforeLast], "[ { ,"):
			pieces[last] = " "
		}
		last, beforeLast = len(pieces), last
		pieces = append(pieces, token)
	}
	return strings.Join(pieces, "")
}

var singleToDoubleQuotes = sync.OnceValue(func() *strings.Replacer {
	return strings.NewReplacer(`\\`, `\\`, `\"`, `\"`, `\'`, `'`, `"`, `\"`)
})
