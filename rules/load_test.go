package rules

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/japanese"
	"golang.org/x/text/encoding/simplifiedchinese"
	"golang.org/x/text/encoding/traditionalchinese"
	"golang.org/x/text/encoding/unicode"
)

// lines joins the lines of a rules file. Problems are compared as text, with their line and column.
func lines(l ...string) []byte { return []byte(strings.Join(l, "\n")) }

func texts(problems []Problem) []string {
	var out []string
	for _, p := range problems {
		out = append(out, p.String())
	}
	return out
}

func parsePartly(text string) (*Set, []Problem) {
	l := newLoader(true)
	l.read("r.xml", []byte(text))
	return l.finish()
}

func anyWrong(problems []Problem) bool {
	return slices.ContainsFunc(problems, func(p Problem) bool { return !p.Warning })
}

func TestParseErrors(t *testing.T) {
	tests := []struct {
		name string
		file []byte
		want []string
	}{
		{"empty", lines(""), []string{"r.xml:1:1: malformed XML: no root element"}},
		{"only a comment", lines("<!-- x -->", ""), []string{"r.xml:2:1: malformed XML: no root element"}},
		{"no XML", lines("root"), []string{"r.xml:1:1: malformed XML: text outside of the root element"}},
		{"never closed", lines("<root>", ` <application name="a">`),
			[]string{"r.xml:2:24: malformed XML: unexpected EOF"}},
		{"wrongly closed", lines("<root>", "<model name='m'></root>"),
			[]string{"r.xml:2:24: malformed XML: element <model> closed by </root>"}},
		{"closed too often", lines("<root/>", "</root>"),
			[]string{"r.xml:2:8: malformed XML: unexpected end element </root>"}},
		{"two roots", lines("<root/>", "<root/>"), []string{"r.xml:2:1: malformed XML: second root element <root>"}},
		{"text after the root", lines("<root/>", "x"),
			[]string{"r.xml:1:8: malformed XML: text outside of the root element"}},
		{"late declaration", lines("", "<?xml version='1.0'?>", "<root/>"),
			[]string{"r.xml:2:1: malformed XML: the XML declaration is not at the start of the file"}},
		{"unknown entity", lines("<root>", "&x;</root>"),
			[]string{"r.xml:2:4: malformed XML: invalid character entity &x;"}},
		{"encoding", lines("<?xml version='1.0' encoding='EBCDIC'?><root/>"),
			[]string{`r.xml:1:1: malformed XML: xml: opening charset "EBCDIC": encoding "EBCDIC" is not supported: save the file as UTF-8 and declare that`}},
		{"root", lines("<rules/>"), []string{"r.xml:1:1: /rules: the root element must be <root>"}},
		{"namespace of the root", lines("<root xmlns='urn:x'/>"),
			[]string{"r.xml:1:1: /root: the root element must be <root>"}},
		{"unknown element", lines("<root>", "", `  <program name="p"/>`, "</root>"),
			[]string{`r.xml:3:3: /root/program[@name="p"]: unknown element, expected alias, model or application`}},
		{"unknown element in a namespace", lines("<root>", "<x:alias xmlns:x='u' name='a'>n1</x:alias></root>"),
			[]string{`r.xml:2:1: /root/alias[@name="a"]: unknown element, expected alias, model or application`}},
		{"unknown rules", lines("<root>", "<application name='a'>", "<required>true</required>",
			"<colour/></application>",
			"<model name='m'>", "\t<distribution>ALL_INSTANCES</distribution></model></root>"),
			[]string{`r.xml:3:1: /root/application[@name="a"]/required: unknown element here: put it inside <program>`,
				`r.xml:4:1: /root/application[@name="a"]/colour: unknown element` + expectedRules,
				`r.xml:6:2: /root/model[@name="m"]/distribution: unknown element here: put it directly inside <application>`}},
		{"programs is missing", lines("<root><application name='a'>", "<program name='p'/>",
			"<program name='q'/></application></root>"),
			[]string{`r.xml:2:1: /root/application[@name="a"]/program[@name="p"]: put it inside <programs>, which holds all programs of the application`,
				`r.xml:3:1: /root/application[@name="a"]/program[@name="q"]: put it inside <programs>, which holds all programs of the application`}},
		{"rule as an attribute", lines("<root><model name='m' required='true'/></root>"),
			[]string{`r.xml:1:7: /root/model[@name="m"]: unknown attribute required: a rule is an element, such as <required>true</required>`}},
		{"unknown element beside programs", lines("<root><application pattern='a'><programs>",
			"<model/></programs></application></root>"),
			[]string{`r.xml:2:1: /root/application[@pattern="a"]/programs/model: unknown element, expected program`}},
		{"attributes", lines("<root version='1'>", "<alias nam='x'>n1</alias>", "<application name='a' name='b'>",
			"<programs n='1'/>",
			"<identifiers xml:lang='en'>n1</identifiers></application></root>"),
			[]string{"r.xml:1:1: /root: unknown attribute version",
				"r.xml:2:1: /root/alias: unknown attribute nam",
				"r.xml:2:1: /root/alias: the attribute name is missing",
				`r.xml:3:1: /root/application[@name="a"]: the attribute name is given twice`,
				`r.xml:4:1: /root/application[@name="a"]/programs: unknown attribute n`,
				`r.xml:5:1: /root/application[@name="a"]/identifiers: unknown attribute lang`}},
		{"text", lines("<root>x", "<application name='a'>y", "<programs>z</programs></application></root>"),
			[]string{"r.xml:1:1: /root: text is not allowed between elements",
				`r.xml:2:1: /root/application[@name="a"]: text is not allowed between elements`,
				`r.xml:3:1: /root/application[@name="a"]/programs: text is not allowed between elements`}},
		{"elements in values", lines("<root><alias name='a'>", "<b/>n1</alias><model name='m'>",
			"<reference><x/></reference>",
			"<identifiers>n1<n2/></identifiers></model></root>"),
			[]string{`r.xml:2:1: /root/alias[@name="a"]/b: no element is allowed here`,
				`r.xml:3:12: /root/model[@name="m"]/reference/x: no element is allowed here`,
				`r.xml:4:16: /root/model[@name="m"]/identifiers/n2: no element is allowed here`}},
		{"twice", lines("<root><model name='m'><required>true</required>", "<required>true</required></model>",
			"<application name='a'><programs/>", "<programs/></application></root>"),
			[]string{`r.xml:2:1: /root/model[@name="m"]/required: the element is given twice`,
				`r.xml:4:1: /root/application[@name="a"]/programs: the element is given twice`}},
		{"pattern", lines("<root>", "<application pattern='('/></root>"),
			[]string{`r.xml:2:1: /root/application[@pattern="("]: the pattern is not a regular expression: missing closing )`}},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			_, problems := Parse("r.xml", tt.file)
			if got := texts(problems); !slices.Equal(got, tt.want) {
				t.Errorf("got:\n%s\nwant:\n%s", strings.Join(got, "\n"), strings.Join(tt.want, "\n"))
			}
		})
	}
}

// TestParseValues checks the element values that the schema rejects, and those that it allows but Supvisors
// ignores.
func TestParseValues(t *testing.T) {
	tests := []struct{ element, value, want string }{
		{"start_sequence", "x", `"x" is not an integer from 0 to 127`},
		{"start_sequence", "", `"" is not an integer from 0 to 127`},
		{"start_sequence", "1.5", `"1.5" is not an integer from 0 to 127`},
		{"stop_sequence", "128", `"128" is not an integer from 0 to 127`},
		{"stop_sequence", "-129", `"-129" is not an integer from 0 to 127`},
		{"stop_sequence", "99999999999999999999", `"99999999999999999999" is not an integer from 0 to 127`},
		{"start_sequence", "-1", "warning: a sequence cannot be negative, the value is ignored: -1"},
		{"start_sequence", " 127\n", ""},
		{"start_sequence", "+1", ""},
		{"required", "yes", ""},
		{"required", "TRUE", ""},
		{"required", "Off", ""},
		{"required", "y", `"y" is not a boolean, expected true or false`},
		{"required", " 0 ", ""},
		{"wait_exit", "", `"" is not a boolean, expected true or false`},
		{"wait_exit", "1", ""},
		{"expected_loading", "101", `"101" is not an integer from 0 to 100`},
		{"expected_loading", "-1", `"-1" is not an integer from 0 to 100`},
		{"expected_loading", "much", `"much" is not an integer from 0 to 100`},
		{"expected_loading", "100", ""},
		{"starting_failure_strategy", "RESYNC",
			`unknown starting failure strategy "RESYNC", expected one of ABORT, STOP, CONTINUE`},
		{"starting_failure_strategy", "STOP", ""},
		{"running_failure_strategy", "ABORT", `unknown running failure strategy "ABORT", expected one of ` +
			"CONTINUE, RESTART_PROCESS, STOP_APPLICATION, RESTART_APPLICATION, SHUTDOWN, RESTART"},
		{"running_failure_strategy", " RESTART", `unknown running failure strategy " RESTART", expected one of ` +
			"CONTINUE, RESTART_PROCESS, STOP_APPLICATION, RESTART_APPLICATION, SHUTDOWN, RESTART"},
		{"running_failure_strategy", "SHUTDOWN", ""},
		{"identifiers", "", "warning: an empty list stands for the default, so the value is ignored"},
		{"identifiers", "n1,n2", ""},
		{"reference", "nothing", ""}, // TestWarnings covers the warning for an unknown model.
	}
	for _, tt := range tests {
		file := lines("<root>", "<model name='m'>", "  <"+tt.element+">"+tt.value+"</"+tt.element+">",
			"</model></root>")
		_, problems := Parse("r.xml", file)
		if tt.element == "reference" {
			problems = nil
		}
		var want []string
		if text, warning := strings.CutPrefix(tt.want, "warning: "); tt.want != "" {
			want = []string{Problem{"r.xml", 3, 3, `/root/model[@name="m"]/` + tt.element, text, warning}.String()}
		}
		if got := texts(problems); !slices.Equal(got, want) {
			t.Errorf("%s %q: got %q, want %q", tt.element, tt.value, got, want)
		}
	}
}

func TestParseApplicationValues(t *testing.T) {
	tests := []struct{ element, value, want string }{
		{"distribution", "NOPE",
			`unknown distribution "NOPE", expected one of ALL_INSTANCES, SINGLE_INSTANCE, SINGLE_NODE`},
		{"starting_strategy", "", `unknown starting strategy "", expected one of ` +
			"CONFIG, LESS_LOADED, MOST_LOADED, LOCAL, LESS_LOADED_NODE, MOST_LOADED_NODE"},
		{"operational_status", "any(",
			"warning: column 5: unexpected end, expected a quoted name, 'any', 'all', 'not' or '('" +
				", the value is ignored"},
		{"operational_status", "", "warning: the formula is empty, so the value is ignored"},
		{"operational_status", "any('x')", ""},
	}
	for _, tt := range tests {
		file := lines("<root>", `<application name="a"><`+tt.element+">"+tt.value+"</"+tt.element+"></application>",
			"</root>")
		_, problems := Parse("r.xml", file)
		var want []string
		if text, warning := strings.CutPrefix(tt.want, "warning: "); tt.want != "" {
			want = []string{Problem{"r.xml", 2, 23, `/root/application[@name="a"]/` + tt.element, text,
				warning}.String()}
		}
		if got := texts(problems); !slices.Equal(got, want) {
			t.Errorf("%s %q: got %q, want %q", tt.element, tt.value, got, want)
		}
	}
}

func TestWarnings(t *testing.T) {
	set, problems := Parse("r.xml", lines("<root>",
		"<alias name='late'>early,n1</alias><alias name='early'>late</alias>",
		"<alias name='none'/>",
		"<alias name='late'>n2</alias>",
		"<model/>",
		"<model name='m1' pattern='x'><reference>m2</reference></model>",
		"<model name='m2'><reference>m3</reference></model>",
		"<model name='m3'><reference>gone</reference></model>",
		"<model name='m3'/>",
		"<application/>",
		"<application name='a'><programs>",
		"  <program><required>1</required></program>",
		"  <program name='p'><reference>m1</reference></program>",
		"  <program name='p' pattern='p'/>",
		"  <program name='q' pattern='p'><identifiers>#,n1</identifiers><required>1</required></program>",
		"  <program pattern='r'><identifiers>@,#</identifiers></program>",
		"</programs></application>",
		"<application name='a' pattern='b'/>",
		"<application name='a'/>",
		"<application pattern='b'><identifiers>@</identifiers></application>",
		"<application name='c'><identifiers>#</identifiers></application>",
		"</root>"))
	want := []string{
		`r.xml:3:1: warning: /root/alias[@name="none"]: an empty alias is ignored`,
		`r.xml:4:1: warning: /root/alias[@name="late"]: replaces the alias at r.xml:2:1`,
		`r.xml:5:1: warning: /root/model: a model without a name is never used`,
		`r.xml:6:1: warning: /root/model[@name="m1"]: the pattern of a model is ignored`,
		`r.xml:9:1: warning: /root/model[@name="m3"]: replaces the model at r.xml:8:1`,
		`r.xml:10:1: warning: /root/application: an application without a name or a pattern is never used`,
		`r.xml:12:3: warning: /root/application[@name="a"]/programs/program: a program without a name or a pattern is never used`,
		`r.xml:14:3: warning: /root/application[@name="a"]/programs/program[@name="p"]: the name is already in use: only the first element with this name applies, at r.xml:13:3`,
		`r.xml:15:3: warning: /root/application[@name="a"]/programs/program[@name="q"]: replaces the same pattern at r.xml:14:3`,
		`r.xml:18:1: warning: /root/application[@name="a"]: the name is already in use: only the first element with this name applies, at r.xml:11:1`,
		`r.xml:19:1: warning: /root/application[@name="a"]: the name is already in use: only the first element with this name applies, at r.xml:11:1`,
		`r.xml:20:1: warning: /root/application[@pattern="b"]: replaces the same pattern at r.xml:18:1`,
		`r.xml:2:36: warning: /root/alias[@name="early"]: the alias late is not expanded here: define it after the alias that uses it`,
		`r.xml:8:1: warning: /root/model[@name="m3"]: the model gone does not exist`,
		`r.xml:13:3: warning: /root/application[@name="a"]/programs/program[@name="p"]: the model m3 is ignored: a chain of references can have at most 2 models`,
		`r.xml:15:3: warning: /root/application[@name="a"]/programs/program[@name="q"]: # and @ need a program pattern, so they are ignored and all nodes are allowed`,
		`r.xml:15:3: warning: /root/application[@name="a"]/programs/program[@name="q"]: required needs a start_sequence: required is ignored`,
		`r.xml:16:3: warning: /root/application[@name="a"]/programs/program[@pattern="r"]: # and @ exclude each other: # is ignored`,
		`r.xml:21:1: warning: /root/application[@name="c"]: # needs an application name that ends with - or _ and a number above 0: the application cannot start on any node`,
	}
	if got := texts(problems); !slices.Equal(got, want) {
		t.Errorf("got:\n%s\nwant:\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
	if set == nil {
		t.Fatal("warnings refuse the file")
	}
}

func TestParseAccepts(t *testing.T) {
	for _, text := range []string{
		"<root/>",
		"\ufeff<?xml version='1.0' encoding='UTF-8' standalone='no'?>\n<!DOCTYPE root>\n<!-- x --><root></root>\n",
		"<root xmlns:xsi='http://www.w3.org/2001/XMLSchema-instance' xsi:noNamespaceSchemaLocation='rules.xsd'/>",
		"<?xml version='1.0' encoding='ISO-8859-1'?><root><application name='\xe9'/></root>",
		"<root><application name='&#233;'><programs/></application></root>",
		"<root><application name='\u00e9'><programs><!-- none --></programs></application></root>",
	} {
		set, problems := Parse("r.xml", []byte(text))
		if set == nil || problems != nil {
			t.Errorf("%s: %v", text, texts(problems))
		} else if strings.Contains(text, "application") && !set.Application("é", Config).Managed {
			t.Errorf("%s: the application é is not found", text)
		}
	}
}

func TestLoadFiles(t *testing.T) {
	dir := t.TempDir()
	file := func(name string, text string) string {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	first := file("1.xml",
		`<root><alias name="all">n1,later</alias><model name="m"><start_sequence>1</start_sequence></model>
		<application name="a"><stop_sequence>1</stop_sequence><programs><program name="p"><reference>m</reference></program></programs>
		</application><application pattern="x_"><stop_sequence>1</stop_sequence></application></root>`)
	second := file("2.xml",
		`<root><alias name="later">n3</alias><model name="m"><start_sequence>2</start_sequence></model>
		<application name="a"><stop_sequence>2</stop_sequence></application>
		<application name="b"><programs><program name="p"><identifiers>all</identifiers></program></programs></application>
		<application pattern="x_"><stop_sequence>2</stop_sequence></application></root>`)
	wrong := file("3.xml", "<root><model/>")
	gone := filepath.Join(dir, "4.xml")

	set, problems := Load([]string{first, second})
	if set == nil || len(problems) != 3 {
		t.Fatal(texts(problems))
	}
	if want := second + `:1:37: warning: /root/model[@name="m"]: replaces the model at ` + first +
		":1:41"; problems[0].String() != want {
		t.Errorf("%s, want %s", problems[0], want)
	}
	if got := set.Application("a", Config).StopSequence; got != 1 {
		t.Errorf("application a is the one with stop_sequence %d, want the first", got)
	}
	if got := set.Application("x_1", Config).StopSequence; got != 2 {
		t.Errorf("the pattern x_ is the one with stop_sequence %d, want the last", got)
	}
	if got := set.Program("a", "p").StartSequence; got != 2 {
		t.Errorf("model m is the one with start_sequence %d, want the last", got)
	}
	if got := set.Program("b", "p").Identifiers.Names; !slices.Equal(got, []string{"n1", "n3"}) {
		t.Errorf("aliases over files: %q", got)
	}

	set, problems = Load([]string{wrong, first, gone})
	want := []string{wrong + ":1:15: malformed XML: unexpected EOF",
		gone + ": open " + gone + ": no such file or directory"}
	if got := texts(problems); set != nil || !slices.Equal(got, want) {
		t.Errorf("set %v, problems %q, want %q", set, got, want)
	}
	if set, problems = Load(nil); set == nil || problems != nil || set.Application("a", Local).Managed {
		t.Errorf("no file: %v, %v", set, problems)
	}
}

// TestOtherReader uses a custom read function that rejects a file.
func TestOtherReader(t *testing.T) {
	var seen []string
	read := func(path string) ([]byte, error) {
		seen = append(seen, path)
		if path == "b" {
			return nil, errors.New("b: not signed")
		}
		return []byte(`<root><application name="shop"/></root>`), nil
	}
	if set, problems := LoadWith([]string{"a"}, read); len(problems) > 0 || !set.Application("shop", Config).Managed {
		t.Errorf("got %q", texts(problems))
	}
	set, problems := LoadWith([]string{"b", "c"}, read)
	if set != nil || !slices.Equal(texts(problems), []string{"b: b: not signed"}) ||
		!slices.Equal(seen, []string{"a", "b", "c"}) {
		t.Errorf("got %q of %q", texts(problems), seen)
	}
}

// TestMistakeCostsOneApplication checks which applications LoadPartly still manages if a file has errors.
func TestMistakeCostsOneApplication(t *testing.T) {
	const good = `<application name="a"><programs><program name="p"><reference>m</reference></program></programs></application><application pattern="b"/>`
	for _, tt := range []struct{ rest, managed, want string }{
		{"", "a b", ""},
		{`<application name="b"><start_sequence>first</start_sequence></application>`, "a",
			`r.xml:1:164: /root/application[@name="b"]/start_sequence: "first" is not an integer from 0 to 127; the application is not managed`},
		{`<application name="c"><programs><program name="p"><required>perhaps</required></program></programs></application>`, "a b",
			`r.xml:1:192: /root/application[@name="c"]/programs/program[@name="p"]/required: "perhaps" is not a boolean, expected true or false; the application is not managed`},
		{`<application pattern="bb"><colour/></application>`, "a b",
			`r.xml:1:168: /root/application[@pattern="bb"]/colour: unknown element` + expectedRules + `; the application is not managed`},
		{`<model name="m"><required>2</required></model>`, "b",
			`r.xml:1:158: /root/model[@name="m"]/required: "2" is not a boolean, expected true or false; the applications that refer to the model are not managed` + "\n" +

				`r.xml:1:39: /root/application[@name="a"]/programs/program[@name="p"]: the model m has errors; the application is not managed`},
		{`<alias>x</alias>`, "a b", `r.xml:1:142: /root/alias: the attribute name is missing; the alias is not used`},
		{`<aplication name="a"/>`, "a b",
			`r.xml:1:142: /root/aplication[@name="a"]: unknown element, expected alias, model or application; the element is not used`},
		{`<application`, "", `r.xml:1:154: malformed XML: expected attribute name in element`},
	} {
		set, problems := parsePartly("<root>" + good + tt.rest + "</root>")
		var managed, wrong []string
		for _, name := range []string{"a", "b", "bb", "c"} {
			if name != "bb" && set.Application(name, Config).Managed {
				managed = append(managed, name)
			}
		}
		for _, p := range problems {
			if !p.Warning {
				wrong = append(wrong, p.String())
			}
		}
		if got := strings.Join(managed, " "); got != tt.managed {
			t.Errorf("%s: %s are managed, want %s", tt.rest, got, tt.managed)
		}
		if got := strings.Join(wrong, "\n"); got != tt.want {
			t.Errorf("%s\ngot\n%s\nwant\n%s", tt.rest, got, tt.want)
		}
	}
	set, _ := parsePartly(`<root><application pattern="b"/><application pattern="bb"><colour/></application></root>`)
	if set.Application("bb", Config).Managed || !set.Application("b", Config).Managed {
		t.Error("another element applies to an application whose own is wrong")
	}
	if unused := set.Unused(map[string][]string{"b": nil, "bb": nil}); unused != nil {
		t.Errorf("got %q", texts(unused))
	}
}

// TestEncodings loads the same file in several common character encodings.
func TestEncodings(t *testing.T) {
	const file = "<?xml version='1.0' encoding='%s'?>\r\n<root>\r\n<application name='%s'/></root>"
	for _, tt := range []struct {
		declared, name string
		page           encoding.Encoding
	}{
		{"UTF-8", "été", encoding.Nop},
		{"iso-8859-1", "été", charmap.ISO8859_1},
		{"latin-1", "été", charmap.ISO8859_1},
		{"ISO-8859-15", "cœur€", charmap.ISO8859_15},
		{"windows-1251", "привет", charmap.Windows1251},
		{"cp1252", "“été”", charmap.Windows1252},
		{"Shift_JIS", "日本", japanese.ShiftJIS},
		{"GBK", "中文", simplifiedchinese.GBK},
		{"Big5", "中文", traditionalchinese.Big5},
		{"UTF-16LE", "été", unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM)},
		{"UTF-16", "été", unicode.UTF16(unicode.LittleEndian, unicode.UseBOM)},
		{"utf-16", "été", unicode.UTF16(unicode.BigEndian, unicode.UseBOM)},
	} {
		text := fmt.Sprintf(file, tt.declared, tt.name)
		if tt.page != encoding.Nop {
			var err error
			if text, err = tt.page.NewEncoder().String(text); err != nil {
				t.Fatal(err)
			}
		}
		if set, problems := Parse("r.xml", []byte(text)); !set.Application(tt.name, Config).Managed {
			t.Errorf("%s: %q", tt.declared, texts(problems))
		}
	}
	for text, want := range map[string]string{
		"<root>\n<alias name='\xe9'>x</alias></root>": "r.xml:2:16: malformed XML: invalid UTF-8: save the file as UTF-8, or declare its encoding, " +
			`as in <?xml version="1.0" encoding="windows-1252"?>`,
		"<?xml version='1.0' encoding='Shift_JIS'?>\n<root>\n\xff</root>": `r.xml:1:1: malformed XML: xml: opening charset "Shift_JIS": line 3 is not in this encoding`,
	} {
		if set, problems := Parse("r.xml", []byte(text)); set != nil || !slices.Equal(texts(problems), []string{want}) {
			t.Errorf("%q: got %q\nwant %q", text, texts(problems), want)
		}
	}
}

// expectedRules ends the message about an unknown element of an application.
const expectedRules = ", expected one of the rules distribution, identifiers, start_sequence, stop_sequence, " +
	"starting_strategy, starting_failure_strategy, running_failure_strategy, partition_policy, operational_status"
