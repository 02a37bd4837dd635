package config

import (
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/supvisors/supvisors/internal/config/ini"
)

// kind is a kind of section.
type kind struct {
	header string // as the sample has it: after a colon is a name that users choose
	text   string // the comment before it
	set    string // options that the sample sets, with blanks; the others are comments
	live   bool   // an update applies them, or they do not concern the daemon
	tables []table
}

// table returns the options of a new value.
type table func(*section) []option

func of[T any](options func(*T, *section) []option) table {
	return func(s *section) []option { return options(new(T), s) }
}

// kinds are all kinds of sections, in the order of the sample.
var kinds = []kind{
	{
		header: "unix_http_server",
		text:   "",
		set:    "file",
		live:   false,
		tables: []table{of((*UnixServer).options), of((*UnixServer).permissions), of((*Login).options)},
	},
	{
		header: "inet_http_server",
		text:   "Every client of this port can run any command as the user of the daemon. Set a login, or restrict the port to this machine.",
		set:    "",
		live:   false,
		tables: []table{of((*InetServer).options), of((*Login).options)},
	},
	{header: "supervisord", text: "", set: "logfile pidfile", live: false, tables: []table{of((*Supervisord).options)}},
	{
		header: "supervisorctl",
		text:   "supervisorctl needs this section to reach the daemon. It also reads serverurl, username and password from its command line.",
		set:    "serverurl",
		live:   true,
		tables: []table{of((*Ctl).options)},
	},
	{
		header: supervisorSection,
		text:   "Supervisor itself does not answer supervisorctl without this section. Here it may be left out.",
		set:    factoryKey,
		live:   true,
		tables: []table{factory},
	},
	{
		header: "notify:ops",
		text:   "A recipient of notifications.",
		set:    "",
		live:   true,
		tables: []table{of((*Notify).options)},
	},
	{
		header: dnsSection,
		text:   "Answers DNS questions about services.",
		set:    "",
		live:   false,
		tables: []table{of((*DNS).options)},
	},
	{
		header: "template:upstreams",
		text:   "A file that follows the endpoints of services.",
		set:    "",
		live:   true,
		tables: []table{of((*Template).options)},
	},
	{
		header: "release:shop",
		text:   "A program that supervisorctl deploy brings to all nodes in versions.",
		set:    "",
		live:   true,
		tables: []table{of((*Release).options)},
	},
	{
		header: "user:ann",
		text:   "A user that can log in at all ports.",
		set:    "",
		live:   true,
		tables: []table{of((*User).options)},
	},
	{
		header: "program:web",
		text:   `A program, which has its own name in place of "web".`,
		set:    "",
		live:   true,
		tables: []table{of((*programSpec).options)},
	},
	{
		header: ProgramDefault,
		text:   "Defaults for all [program:x]. Supervisor ignores this section.",
		set:    "",
		live:   true,
		tables: nil,
	},
	{
		header: "eventlistener:mail",
		text:   "A program that receives events. It also has the options of [program:x], redirect_stderr excepted.",
		set:    "",
		live:   true,
		tables: []table{of((*Listener).options)},
	},
	{
		header: "fcgi-program:php",
		text:   "A program whose processes share a socket. It also has the options of [program:x].",
		set:    "",
		live:   true,
		tables: []table{fastCGI, of((*socketOptions).options)},
	},
	{
		header: "group:site",
		text:   "Programs that are started and stopped together. Their names become site:web and so on.",
		set:    "",
		live:   true,
		tables: []table{of((*members).options)},
	},
	{
		header: "include",
		text:   "More files, with blanks between the patterns. A relative one begins at this file.",
		set:    "",
		live:   true,
		tables: []table{includes},
	},
	{
		header: supvisorsSection,
		text:   "This section makes the node a member of a cluster. It needs [inet_http_server]. All nodes should have the same values.",
		set:    "",
		live:   false,
		tables: []table{of((*Supvisors).options), of((*Supvisors).added), of((*SupvisorsLog).options)},
	},
	{
		header: "rest",
		text:   "REST on a separate port. The port of the node also serves it.",
		set:    "",
		live:   false,
		tables: []table{of((*Rest).options), of((*Login).options)},
	},
	{
		header: "device",
		text:   "The device API, if a [rest] section serves it.",
		set:    "",
		live:   false,
		tables: []table{of((*Device).options)},
	},
	{
		header: "agent",
		text:   "The agent API, if a [rest] section serves it.",
		set:    "",
		live:   false,
		tables: []table{of((*Agent).options)},
	},
}

const supervisorSection = "rpcinterface:supervisor"

func factory(*section) []option {
	return []option{{
		name:  factoryKey,
		value: "supervisor.rpcinterface:make_main_rpcinterface",
		text:  "e.g. needed by Supervisor",
		apart: true,
	}}
}

func fastCGI(*section) []option {
	return []option{
		{name: "command", value: "/bin/cat", text: "e.g. needed", apart: true},
		{
			name:  "socket",
			value: "unix:///tmp/%(program_name)s.sock",
			text:  "e.g. needed; or tcp://host:port",
			apart: true,
		},
	}
}

func includes(*section) []option {
	return []option{{
		name:  "files",
		value: "conf.d/*.conf",
		text:  "e.g. needed; patterns, separated by blanks",
		apart: true,
	}}
}

// SectionKind returns what is before the colon of a section. Only plugins are kinds of their own.
func SectionKind(section string) string {
	if section == supvisorsSection || section == supervisorSection {
		return section
	}
	kind, _, _ := strings.Cut(section, ":")
	return kind
}

// known returns the options of each kind of section by their names. A daemon needs only a few of these maps, and makes no others.
var known = sync.OnceValue(func() map[string]func() map[string]*option {
	all := map[string]func() map[string]*option{}
	for _, k := range kinds {
		name := SectionKind(k.header)
		all[name] = sync.OnceValue(func() map[string]*option {
			options := map[string]*option{}
			if name == ProgramDefault || name == EventListener.String() || name == FastCGI.String() {
				options = maps.Clone(all[Programs.String()]())
			}
			if name == ProgramDefault {
				delete(options, "process_name")
			}
			list := k.options(blankSection())
			for i := range list {
				options[list[i].name] = &list[i]
			}
			return options
		})
	}
	return all
})

// optionsOf returns the options that a section can have, by their names.
func optionsOf(section string) map[string]*option {
	if options := known()[SectionKind(section)]; options != nil {
		return options()
	}
	return nil
}

// blankSection returns a section without options, for tables that are not read.
func blankSection() *section {
	l := &loader{doc: new(ini.Document)}
	l.begin()
	return l.section("")
}

func (k kind) options(s *section) (all []option) {
	for _, t := range k.tables {
		all = append(all, t(s)...)
	}
	if kind := SectionKind(k.header); isLimited(kind) && kind != ProgramDefault {
		all = append(all, option{
			name:  ini.NodesKey,
			value: "web*,n3",
			text:  "e.g. the section exists only on these nodes: nicks, patterns or stereotypes",
			apart: true,
		})
	}
	return all
}

// KnownOptions returns the names of all options, sorted, by the kind of their section.
func KnownOptions() map[string][]string {
	names := map[string][]string{}
	for kind, options := range known() {
		names[kind] = slices.Sorted(maps.Keys(options()))
	}
	return names
}

// IsOption reports whether a section can have an option.
func IsOption(section, key string) bool { return optionsOf(section)[key] != nil }

// Needs returns the options without any of which this one has no effect.
func Needs(section, key string) (needs []string) {
	options := optionsOf(section)
	if options[key] == nil {
		return nil
	}
	needs = slices.Clone(options[key].needs)
	for _, name := range slices.Sorted(maps.Keys(options)) {
		if slices.Contains(needs, options[name].other) {
			needs = append(needs, name)
		}
	}
	return needs
}
