package e2e

import (
	"net"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/daemontest"
)

// checkPlace has a configuration and rules files that are read, and a group with two processes.
func checkPlace(t *testing.T, options, rules string) *daemontest.Host {
	h := daemontest.NewHost(t)
	h.Write("conf", strings.NewReplacer("list=127", "list=<one>127", "port=127.0.0.1:", "port=").Replace(clustered)+options+`[group:app]
programs=prg,web
[program:prg]
command=/bin/true
process_name=prg_%(process_num)s
numprocs=2
[program:web]
command=/bin/true
`)
	h.Write("rules.xml", rules)
	return h
}

// runCheck runs check and returns its exit status and lines, without the folder of the host.
func runCheck(h *daemontest.Host, args ...string) (int, []string) {
	got := h.Run(append([]string{"check", "-c", h.Path("conf")}, args...)...)
	text := strings.TrimSuffix(strings.ReplaceAll(got.Stdout+got.Stderr, h.Dir+"/", ""), "\n")
	if text == "" {
		return got.Code, nil
	}
	lines := slices.DeleteFunc(strings.Split(text, "\n"), func(line string) bool {
		return strings.Contains(line, "every client that reaches this port may do everything") // each configuration here has such a port
	})
	if len(lines) == 0 {
		return got.Code, nil
	}
	return got.Code, lines
}

func wantLines(t *testing.T, got, want []string) {
	t.Helper()
	if !slices.Equal(got, want) {
		t.Errorf("got\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

const goodRules = `<root>
<alias name="all">one,blue</alias>
<model name="m"><identifiers>all</identifiers>
<start_sequence>2</start_sequence></model>
<application name="app"><start_sequence>1</start_sequence><programs>
<program pattern="prg"><reference>m</reference>
<required>true</required></program>
<program name="web"/></programs></application></root>
`

func TestCheckOfGoodFile(t *testing.T) {
	t.Parallel()
	h := checkPlace(t, "stereotypes=blue\ncore_identifiers=one,127.0.0.1:@PORT@,blue\n", goodRules)
	if code, lines := runCheck(h); code != 0 || lines != nil {
		t.Errorf("%d, %q", code, lines)
	}
	h.CheckClean()
}

// TestCheckOfNames has names that this node does not know: warnings, as other nodes may.
func TestCheckOfNames(t *testing.T) {
	t.Parallel()
	h := checkPlace(t, "core_identifiers=one,two\n", strings.NewReplacer(`name="web"`, `name="wbe"`, "</root>",
		"<application name=\"shop\"><identifiers>three</identifiers></application></root>").Replace(goodRules))
	code, lines := runCheck(h)
	if code != 1 {
		t.Errorf("exit status %d", code)
	}
	const unknown = " is not a known alias, node or stereotype"
	wantLines(t, lines, []string{
		"warning: conf:14: [rpcinterface:supvisors] core_identifiers: two is not a known node or stereotype",
		`warning: rules.xml:2:1: /root/alias[@name="all"]: blue` + unknown,
		`warning: rules.xml:8:72: /root/application[@name="shop"]/identifiers: three` + unknown,
		`warning: rules.xml:8:1: /root/application[@name="app"]/programs/program[@name="wbe"]: no process of the group is called wbe here`,
		`warning: rules.xml:8:47: /root/application[@name="shop"]: no group is called shop here`})
}

// TestCheckBesideOthers has the same names where other nodes may know them: notes, and all is well.
func TestCheckBesideOthers(t *testing.T) {
	t.Parallel()
	h := checkPlace(t, "join=192.0.2.1\n", strings.Replace(goodRules, `name="web"`, `name="wbe"`, 1))
	code, lines := runCheck(h)
	if code != 0 {
		t.Errorf("exit status %d", code)
	}
	const startsTwice = " autostart: the cluster manages app, but each node that has this program also starts it: add autostart=false"
	wantLines(t, lines, []string{
		"note: conf:17: [program:prg]" + startsTwice,
		"note: conf:21: [program:web]" + startsTwice,
		`note: rules.xml:2:1: /root/alias[@name="all"]: blue is not a known alias, node or stereotype`,
		`note: rules.xml:8:1: /root/application[@name="app"]/programs/program[@name="wbe"]: no process of the group is called wbe here`})
}

func TestCheckOfQuorum(t *testing.T) {
	t.Parallel()
	const three = "core_identifiers=one,two,three\n"
	const section = "conf:[0-9]+: .rpcinterface:supvisors. core_identifiers: "
	for _, test := range []struct{ options, web, want string }{
		{three, "", ""},
		{"", "", "warning: " + section + "one is the only voter"},
		{"core_identifiers=two,127.0.0.1:@PORT@,one\n", "", "warning: " + section + "the number of voters is even .one, two."},
		{"join=192.0.2.1\n", "", "error: " + section + "exclusive programs need voters"},
		{three, "stopwaitsecs=6\n", ""},
		{three, "stopwaitsecs=7\n", "warning: conf:[0-9]+: .program:web. stopwaitsecs: 7 s is longer than .* has 6 s"},
		{three, "stopwaitsecs=10\n", "warning: conf:[0-9]+: .program:web. stopwaitsecs: 10 s is longer than .* has 2 s"},
		{three, "pre_stop=/bin/sleep 2\n", "warning: conf:[0-9]+: .program:web. pre_stop: .* killed after 3 s"},
		{three, "pre_stop=/bin/true\nhook_timeout=1\n", ""},
		{three + "ownership_lease=20\n", "stopwaitsecs=8\n", ""},
		{three + "ownership_lease=61\n", "", "error: .*ownership_lease"},
	} {
		h := checkPlace(t, test.options, `<root><application name="app"><partition_policy>QUORUM</partition_policy></application></root>`)
		conf, err := os.ReadFile(h.Path("conf"))
		if err != nil {
			t.Fatal(err)
		}
		if strings.HasPrefix(test.options, "join") {
			conf = regexp.MustCompile("supvisors_list=.*").ReplaceAll(conf, nil)
		}
		h.Write("conf", string(conf)+test.web)
		_, lines := runCheck(h)
		lines = slices.DeleteFunc(lines, func(line string) bool {
			return strings.Contains(line, "is not a known node") || strings.Contains(line, "synchro_options") ||
				strings.Contains(line, "get no cgroup") // That warning depends on the host.
		})
		if got := strings.Join(lines, "\n"); len(lines) != min(1, len(test.want)) || !regexp.MustCompile(test.want).MatchString(got) {
			t.Errorf("%q, %q: %s", test.options, test.web, got)
		}
	}
}

func TestCheckOfIdentifier(t *testing.T) {
	t.Parallel()
	h := checkPlace(t, "stereotypes=blue\n", goodRules)
	code, lines := runCheck(h, "-i", "two")
	if code != 1 {
		t.Errorf("exit status %d", code)
	}
	wantLines(t, lines, []string{`warning: conf:11: [rpcinterface:supvisors] supvisors_list: mismatch between Supervisor identifier "two" and local Supvisors identified in supvisors_list "one"`})
	if code, lines := runCheck(h, "-i", "one"); code != 0 || lines != nil {
		t.Errorf("%d, %q", code, lines)
	}
}

func TestCheckExplainsRules(t *testing.T) {
	t.Parallel()
	h := checkPlace(t, "stereotypes=blue\nstarting_strategy=LOCAL\n", goodRules)
	application := []string{
		`application app: rules.xml:5:1: application "app"`,
		`  distribution               ALL_INSTANCES         default`,
		`  identifiers                *                     default`,
		`  start_sequence             1                     application "app" at rules.xml:5:25`,
		`  stop_sequence              1                     as start_sequence`,
		`  starting_strategy          LOCAL                 the configuration`,
		`  starting_failure_strategy  ABORT                 default`,
		`  running_failure_strategy   CONTINUE              default`,
		`  partition_policy           KEEP                  default`,
		`  operational_status         -                     default`}
	plain := []string{
		`  identifiers                *                     default`,
		`  start_sequence             0                     default`,
		`  stop_sequence              0                     as start_sequence`,
		`  required                   false                 default`,
		`  wait_exit                  false                 default`,
		`  expected_loading           0                     default`,
		`  starting_failure_strategy  ABORT                 default`,
		`  running_failure_strategy   CONTINUE              default`,
		`  partition_policy           KEEP                  default`}
	tests := []struct {
		args []string
		want []string
	}{
		{[]string{"--rule", "app:prg_1"}, slices.Concat([]string{"app:prg_1"}, application, []string{
			`process prg_1: rules.xml:6:1: program pattern "prg"`,
			`referring to: rules.xml:3:1: model "m"`,
			`  identifiers                one,blue              model "m" at rules.xml:3:17`,
			`  start_sequence             2                     model "m" at rules.xml:4:1`,
			`  stop_sequence              2                     as start_sequence`,
			`  required                   true                  program pattern "prg" at rules.xml:7:1`}, plain[4:])},
		{[]string{"--rule=app:web"}, slices.Concat([]string{"app:web"}, application, []string{`process web: rules.xml:8:1: program "web"`}, plain)},
		{[]string{"--rule=app:gone", "-n"}, slices.Concat([]string{"app:gone", "  is not defined by this configuration"}, application,
			[]string{`process gone: no element applies`}, plain)},
		{[]string{"--rule", "other"}, slices.Concat([]string{"other:other", "  is not defined by this configuration",
			"application other: no element applies, it is not managed", "process other: no element applies"}, plain)},
	}
	for _, test := range tests {
		code, lines := runCheck(h, test.args...)
		if code != 0 {
			t.Errorf("%v: exit status %d", test.args, code)
		}
		wantLines(t, lines, test.want)
	}
}

// TestCheckWithoutCluster explains rules where there are none.
func TestCheckWithoutCluster(t *testing.T) {
	t.Parallel()
	h := daemontest.NewHost(t)
	h.Write("conf", basics+idle)
	code, lines := runCheck(h, "--rule", "idle")
	if code != 0 || len(lines) == 0 || lines[1] != "application idle: no element applies, it is not managed" {
		t.Errorf("%d, %q", code, lines)
	}
}

func TestCheckUsage(t *testing.T) {
	t.Parallel()
	h := checkPlace(t, "", "<root>")
	for _, flag := range []string{"-h", "--help"} {
		code, lines := runCheck(h, flag)
		if code != 0 || !strings.HasPrefix(lines[0], "supvisors check -- ") || len(lines) < 10 {
			t.Errorf("%s: %d, %q", flag, code, lines)
		}
	}
	for _, args := range [][]string{{"--rule"}, {"--rule="}, {"--rule", "app:*"}, {"--rule=app:"}, {"--rule", ":web"}} {
		code, lines := runCheck(h, args...)
		if want := []string{"Error: --rule requires a process, as group:process"}; code != 2 || !slices.Equal(lines, want) {
			t.Errorf("%q: %d, %q", args, code, lines)
		}
	}
	code, lines := runCheck(h, "--rule", "app:web") // the rules are wrong: nothing is explained
	if code != 2 || len(lines) != 2 || !strings.HasPrefix(lines[0], "error: rules.xml:1:7: malformed XML") {
		t.Errorf("%d, %q", code, lines)
	}
}

// TestCheckFindsSelf has the ways to name the node itself in supvisors_list.
func TestCheckFindsSelf(t *testing.T) {
	t.Parallel()
	host, err := os.Hostname()
	if err != nil {
		t.Fatal(err)
	}
	hosts := []string{host, strings.ToUpper(host), "localhost", "127.0.0.1", "127.0.0.2"}
	addrs, err := net.InterfaceAddrs()
	if err != nil {
		t.Fatal(err)
	}
	for _, a := range addrs {
		if network, ok := a.(*net.IPNet); ok && network.IP.To4() != nil && !network.IP.IsLoopback() {
			hosts = append(hosts, network.IP.String())
		}
	}
	h := daemontest.NewHost(t)
	for _, host := range hosts {
		for form, found := range map[string]bool{"%s": true, "%s:@PORT@": true, "<me>%s": true, "<me>%s:@PORT@": true, "%s:1": false, "<me>%s:1": false} {
			item := strings.Replace(form, "%s", host, 1)
			h.Write("conf", strings.Replace(basics, "port=127.0.0.1:", "port=", 1)+"[rpcinterface:supvisors]\nsupvisors_list=198.51.100.1,"+item+",<other>198.51.100.2:@PORT@\nsynchro_options=LIST\n"+idle)
			code, lines := runCheck(h)
			told := strings.HasPrefix(strings.Join(lines, "\n"), "error: conf:11: [rpcinterface:supvisors] supvisors_list: could not find the Supvisors in supvisors_list: none of 198.51.100.1:")
			if found != (code == 0) || found == told {
				t.Errorf("%s: %d, %q", item, code, lines)
			}
		}
	}
}

// TestCheckGivesAdvice has what the daemon accepts, and what is left of an error in a section.
func TestCheckGivesAdvice(t *testing.T) {
	t.Parallel()
	tests := []struct {
		name, conf string
		code       int
		want       []string
	}{
		{"command", "[program:a]\ncommand=cd / && true\n", 1,
			[]string{`warning: conf:11: [program:a] command: cd is a shell builtin, but no shell reads the command: wrap the command in /bin/sh -c "..."`}},
		{"included", "[include]\nfiles=more.ini\n", 1, []string{"warning: more.ini:3: [program:more] directory: /none is not on this machine, " +
			"and the program cannot run without it: create it, or correct the path"}},
		{"options of the daemon", "[program:a]\ncommand=true\nlogfile_maxbytes=1MB\nloglevel=info\n", 1, []string{
			"warning: conf:12: [program:a] logfile_maxbytes: unknown option: write stdout_logfile_maxbytes",
			"warning: conf:13: [program:a] loglevel: unknown option: it belongs to [supervisord]"}},
		{"one error", "[program:a]\nnumprocs=many\ncommand=true\nstartsecs=1\n", 2,
			[]string{"error: conf:11: [program:a] numprocs: invalid literal for int() with base 10: 'many' (expected a whole number)"}},
		{"cluster on default options", "[rpcinterface:supvisors]\n", 0, nil},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			h := daemontest.NewHost(t)
			h.Write("more.ini", "[program:more]\ncommand=true\ndirectory=/none\n")
			h.Write("conf", basics+test.conf)
			code, lines := runCheck(h)
			if code != test.code {
				t.Errorf("exit status %d", code)
			}
			wantLines(t, lines, test.want)
		})
	}
}
