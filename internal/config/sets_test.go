package config

import (
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"unicode/utf16"
)

const takesSets = "[supervisord]\nfleet=true\n"

// folderSite is a Site whose configuration sets are the directories next to the configuration file.
type folderSite struct{ nick string }

func (s folderSite) Nick(*Config) string { return s.nick }

func (folderSite) Apps(*Config) []AppSource { return nil }

func (folderSite) Sets(head *Config) (sets []Set) {
	dirs, _ := filepath.Glob(filepath.Join(head.Here, "sets", "*"))
	for _, dir := range dirs {
		sets = append(sets, Set{Name: filepath.Base(dir), Dir: dir})
	}
	return sets
}

// loadAt loads files on a node. It returns the errors, or else the warnings, without the folder.
func loadAt(t *testing.T, nick string, files map[string]string) (c *Config, remarks []string) {
	t.Helper()
	dir := folder(t, files)
	c, err := Load(filepath.Join(dir, conf), Flags{Site: folderSite{nick}}, nil)
	var found []Problem
	if bad, ok := errors.AsType[*Error](err); ok {
		found = bad.Problems
	} else {
		found = c.Warnings
	}
	for _, p := range found {
		remarks = append(remarks, strings.ReplaceAll(p.String(), dir+"/", ""))
	}
	return c, remarks
}

// commandsAt returns "namespec command" for each process of a node.
func commandsAt(t *testing.T, nick string, files map[string]string) (lines []string) {
	t.Helper()
	c, remarks := loadAt(t, nick, files)
	if remarks != nil {
		t.Fatal(remarks)
	}
	for _, g := range c.Groups {
		for _, s := range g.Specs {
			lines = append(lines, s.Namespec().String()+" "+s.Command)
		}
	}
	return lines
}

func TestMistakesInSets(t *testing.T) {
	const web, refused = "[program:web]\ncommand=x\n", ": a set cannot have this section"
	for _, tt := range []struct{ own, main, shop, want string }{
		{main: web + "[supervisord]\nuser=root\n", want: "sets/main/a.conf:3: [supervisord]" + refused},
		{main: "[include]\nfiles=../shop/*.conf\n", want: "sets/main/a.conf:1: [include]" + refused},
		{main: "[DEFAULT]\numask=077\n", want: "sets/main/a.conf:1: [DEFAULT]" + refused},
		{main: "[user:ann]\npassword=x\nnodes=other\n", want: "sets/main/a.conf:1: [user:ann]" + refused},
		{own: web, main: web, want: "sets/main/a.conf:1: [program:web]: supervisord.conf:3 has this section too"},
		{
			main: "\n" + web,
			shop: web,
			want: "sets/shop/a.conf:1: [program:web]: sets/main/a.conf:2 has this section too",
		},
		{main: web + "nodes=,\n", want: "sets/main/a.conf:3: [program:web] nodes: the list is empty"},
		{main: "[program-default]\nstartsecs=soon\n" + web, want: "sets/main/a.conf:2: "},
		{
			main: "[program-default]\nstartsec=1\n" + web,
			want: "sets/main/a.conf:2: [program-default] startsec: unknown option",
		},
	} {
		_, got := loadAt(t, "n1", map[string]string{
			conf:               takesSets + tt.own,
			"sets/main/a.conf": tt.main,
			"sets/shop/a.conf": tt.shop,
		})
		if len(got) != 1 || !strings.HasPrefix(got[0], tt.want) {
			t.Errorf("got %q, want %q", got, tt.want)
		}
	}
}

func TestSetsNeedFleet(t *testing.T) {
	same(t, "programs", commandsAt(t, "n1", map[string]string{
		conf:               "[supervisord]\nfleet=false\n",
		"sets/main/a.conf": program,
	}), nil)
}

// TestDefaultsOfSet checks that a node's defaults apply to all programs, and a set's defaults only to that set.
func TestDefaultsOfSet(t *testing.T) {
	c, remarks := loadAt(t, "n1", map[string]string{
		conf: takesSets +
			"[program-default]\nstartsecs=2\nenvironment=A=node,B=node\n[program:own]\ncommand=x\n",
		"sets/main/defaults.conf": "[program-default]\nstartsecs=3\nenvironment=B=set,C=set,\n",
		"sets/main/a.conf":        "[program:plain]\ncommand=x\n[program:special]\ncommand=x\nstartsecs=4\nenvironment=C=program\n",
		"sets/shop/a.conf":        "[program:shop]\ncommand=x\n",
	})
	if remarks != nil {
		t.Fatal(remarks)
	}
	var got []string
	for _, g := range c.Groups {
		got = append(got, fmt.Sprintf("%s %d %v", g.Name, g.Specs[0].StartSecs, revealed(g.Specs[0].Environment)))
	}
	same(t, "programs", got, []string{"own 2 [{A node} {B node}]", "plain 3 [{A node} {B set} {C set}]",
		"shop 2 [{A node} {B node}]",
		"special 4 [{A node} {B set} {C program}]"})
}

func TestTemplatesOfSet(t *testing.T) {
	for source, want := range map[string]string{
		"a.tmpl":          "sets/100%/a.tmpl",
		"%(here)s/a.tmpl": "a.tmpl",
		"%(here)s/b.tmpl": "b.tmpl",
	} {
		c, remarks := loadAt(t, "n1", map[string]string{
			conf:               takesSets,
			"a.tmpl":           "",
			"b.tmpl":           "",
			"sets/100%/a.tmpl": "",
			"sets/100%/a.conf": "[template:t]\ntarget=%(here)s/out\nsource=" + source,
		})
		if remarks != nil {
			t.Fatal(remarks)
		}
		if got := c.Templates[0]; got.Source != filepath.Join(c.Here, want) ||
			got.Target != filepath.Join(c.Here, "out") {
			t.Errorf("%s: %+v", source, got)
		}
	}
}

func toUTF16(text string) string {
	var wide []byte
	for _, unit := range utf16.Encode([]rune(text)) {
		wide = append(wide, byte(unit), byte(unit>>8))
	}
	return string(wide)
}

func TestNewSetMustBeText(t *testing.T) {
	for _, name := range []string{"b.conf", "b.tmpl"} {
		files := map[string][]byte{"a.conf": nil, name: []byte(toUTF16("[program:p]"))}
		if err := CheckSet(files); err != nil {
			t.Errorf("%s in a stored set: %v", name, err)
		}
		if err := CheckNewSet(files); err == nil || !strings.Contains(err.Error(), name) {
			t.Errorf("%s in a new set: %v", name, err)
		}
	}
}

func TestEncodingsOfSet(t *testing.T) {
	const text = "[program:p]\nnodes=other\ncommand=x\n[program:p]\ncommand=café\n"
	for name, file := range map[string]string{
		"CR LF":                 strings.ReplaceAll(text, "\n", "\r\n"),
		"CR":                    strings.ReplaceAll(text, "\n", "\r"),
		"byte order mark":       "\ufeff" + text,
		"UTF-16":                toUTF16("\ufeff" + text),
		"stored without a mark": toUTF16(text),
	} {
		same(t, name, commandsAt(t, "n1", map[string]string{conf: takesSets, "sets/main/a.conf": file}),
			[]string{"p café"})
	}
}

func TestNodes(t *testing.T) {
	const node = takesSets +

		"[inet_http_server]\nport=127.0.0.1:9001\n[rpcinterface:supvisors]\nsynchro_options=TIMEOUT\nstereotypes=%s\n[include]\nfiles=own*.conf\n"
	const sections = `[program:web]
command=large
nodes=web*, n3
[program:web]
nodes=small
command=small
[program:db]
command=db
nodes=n3
[group:shop]
programs=web,db
[program:all]
command=all
`
	for _, file := range []string{"own.conf", "sets/main/a.conf"} {
		for _, tt := range []struct {
			nick, stereotype string
			want             []string
		}{
			{"web1", "any", []string{"all all", "shop:web large"}},
			{"n3", "any", []string{"all all", "shop:web large", "shop:db db"}},
			{"n4", "small", []string{"all all", "shop:web small"}},
			{"n5", "any", []string{"all all"}},
		} {
			got := commandsAt(t, tt.nick, map[string]string{
				conf:        fmt.Sprintf(node, tt.stereotype),
				"own0.conf": "",
				file:        sections,
			})
			same(t, file+" on "+tt.nick, got, tt.want)
		}
	}
}

// TestNodesWithoutCluster checks that a standalone node matches "nodes" by its identifier, without fleet=true.
func TestNodesWithoutCluster(t *testing.T) {
	c := mustLoad(t, "[supervisord]\nidentifier=n1\n"+program+
		"nodes=n1,typo*\n[program:other]\nnodes=n2\n[notify:ops]\nnodes=n2\n")
	if only(t, c).Name != "p" || len(c.Notify) > 0 {
		t.Errorf("%+v", c)
	}
	if unfit := UnmatchedSelectors(c.Limits, []string{"n1", "n2"}); len(unfit) != 1 ||
		!strings.Contains(unfit[0].String(), ":5: [program:p] nodes: 'typo*' matches no node") {
		t.Error(unfit)
	}
}

func TestCheckSet(t *testing.T) {
	for _, name := range []string{"", "a.txt", ".a.conf", "../a.conf", "a\n.conf", "\xff.conf"} {
		if CheckSet(map[string][]byte{"b.conf": nil, name: nil}) == nil {
			t.Errorf("a set may have the file %q", name)
		}
	}
	for _, name := range []string{"", "..", "a/b", "a b", "-a", strings.Repeat("a", 65)} {
		if CheckName(name) == nil {
			t.Errorf("a set may have the name %q", name)
		}
	}
}

func TestSetDefinesGroup(t *testing.T) {
	set := Set{Dir: folder(t, map[string]string{
		"a.conf": "[group:pipe]\nprograms=worker\n[program:worker]\ncommand=w\n",
		"b.ini":  "[program:db]\ncommand=d\nnodes=elsewhere\n[eventlistener:ears]\ncommand=e\n[template:site]\n",
	})}
	for name, want := range map[string]bool{"pipe": true, "db": true, "ears": true, "worker": false, "site": false} {
		if got, err := set.DefinesGroup(name); got != want || err != nil {
			t.Errorf("%s: got %v, %v, want %v", name, got, err, want)
		}
	}
}
