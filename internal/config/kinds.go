package config

import (
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/supvisors/supvisors/internal/config/ini"
)

// sectionType describes one kind of configuration section and its options.
type sectionType struct {
	// header is the section name in the sample configuration. The part after a colon is an example of a user's
	// name for it.
	header string
	// text is the comment above the section in the sample configuration.
	text string
	// enabledInSample lists, separated by spaces, the options that the sample configuration does not comment
	// out.
	enabledInSample string
	// isReloadable is true if changes to the section take effect without a restart of the daemon.
	isReloadable bool
	tables       []optionTable
}

// optionTable returns a list of options that are bound to a newly allocated struct.
type optionTable func(*section) []option

func tableOf[T any](options func(*T, *section) []option) optionTable {
	return func(s *section) []option { return options(new(T), s) }
}

// sectionTypes lists all kinds of sections, in the order of the sample configuration.
var sectionTypes = []sectionType{
	{
		header:          "unix_http_server",
		text:            "",
		enabledInSample: "file",
		isReloadable:    false,
		tables: []optionTable{tableOf((*UnixServer).options), tableOf((*UnixServer).permissions),
			tableOf((*Login).options)},
	},
	{
		header:          "inet_http_server",
		text:            "Every client of this port can run any command as the user of the daemon. Set a login, or restrict the port to this machine.",
		enabledInSample: "",
		isReloadable:    false,
		tables:          []optionTable{tableOf((*InetServer).options), tableOf((*Login).options)},
	},
	{
		header:          "supervisord",
		text:            "",
		enabledInSample: "logfile pidfile",
		isReloadable:    false,
		tables:          []optionTable{tableOf((*Supervisord).options)},
	},
	{
		header: "supervisorctl",
		text: "Settings of the client. Without this section, " +
			"supervisorctl takes the address and login from the server sections. Flags override both.",
		enabledInSample: "serverurl",
		isReloadable:    true,
		tables:          []optionTable{tableOf((*Ctl).options)},
	},
	{
		header:          supervisorSection,
		text:            "This section is optional. Keep it if Supervisor also reads the file, because Supervisor requires it.",
		enabledInSample: factoryKey,
		isReloadable:    true,
		tables:          []optionTable{factoryOptions},
	},
	{
		header:          "notify:ops",
		text:            "A receiver of notifications.",
		enabledInSample: "",
		isReloadable:    true,
		tables:          []optionTable{tableOf((*Notify).options)},
	},
	{
		header:          dnsSection,
		text:            "A DNS server for service discovery.",
		enabledInSample: "",
		isReloadable:    false,
		tables:          []optionTable{tableOf((*DNS).options)},
	},
	{
		header:          ingressSection,
		text:            "Optional settings of the web server for apps, which runs only while an app has a domain.",
		enabledInSample: "",
		isReloadable:    true,
		tables:          []optionTable{tableOf((*Ingress).options)},
	},
	{
		header:          "template:upstreams",
		text:            "A file that the daemon renders from a template whenever the endpoints of services change.",
		enabledInSample: "",
		isReloadable:    true,
		tables:          []optionTable{tableOf((*Template).options)},
	},
	{
		header: "release:shop",
		text: "Versioned code that supervisorctl deploy uploads to the nodes, " +
			"for programs that are configured separately.",
		enabledInSample: "",
		isReloadable:    true,
		tables:          []optionTable{tableOf((*Release).options)},
	},
	{
		header: "app:shop",
		text: "An app: code and programs that are deployed together. This section belongs in the file " +
			AppFile + " beside the code, not in the configuration of a node.",
		enabledInSample: "",
		isReloadable:    true,
		tables:          []optionTable{tableOf((*App).options)},
	},
	{
		header:          "user:ann",
		text:            "A user account, which is valid on all ports of the node.",
		enabledInSample: "",
		isReloadable:    true,
		tables:          []optionTable{tableOf((*User).options)},
	},
	{
		header:          proxyLoginSection,
		text:            "Single sign-on: a trusted reverse proxy sends the user and the groups in the headers of each request.",
		enabledInSample: "",
		isReloadable:    true,
		tables:          []optionTable{tableOf((*ProxyLogin).options)},
	},
	{
		header:          "program:web",
		text:            `A program that the daemon runs. Replace "web" with the name of your program.`,
		enabledInSample: "",
		isReloadable:    true,
		tables:          []optionTable{tableOf((*programSpec).options)},
	},
	{
		header:          ProgramDefault,
		text:            "Defaults for all [program:x]. Supervisor ignores this section.",
		enabledInSample: "",
		isReloadable:    true,
		tables:          nil,
	},
	{
		header:          "eventlistener:mail",
		text:            "A program that receives events. It also accepts the options of [program:x], except redirect_stderr.",
		enabledInSample: "",
		isReloadable:    true,
		tables:          []optionTable{tableOf((*Listener).options)},
	},
	{
		header:          "fcgi-program:php",
		text:            "A FastCGI program, whose processes share a socket. It also accepts the options of [program:x].",
		enabledInSample: "",
		isReloadable:    true,
		tables:          []optionTable{fastCGIOptions, tableOf((*socketOptions).options)},
	},
	{
		header:          "group:site",
		text:            "Programs that are started and stopped together. Their names become site:web and so on.",
		enabledInSample: "",
		isReloadable:    true,
		tables:          []optionTable{tableOf((*memberList).options)},
	},
	{
		header:          "include",
		text:            "Additional configuration files.",
		enabledInSample: "",
		isReloadable:    true,
		tables:          []optionTable{includeOptions},
	},
	{
		header:          supvisorsSection,
		text:            "This section makes the node a member of a cluster. It needs [inet_http_server]. All nodes should have the same values.",
		enabledInSample: "",
		isReloadable:    false,
		tables: []optionTable{tableOf((*Supvisors).options), tableOf((*Supvisors).extensionOptions),
			tableOf((*SupvisorsLog).options)},
	},
	{
		header:          "rest",
		text:            "An additional port for the REST API, which [inet_http_server] also serves.",
		enabledInSample: "",
		isReloadable:    false,
		tables:          []optionTable{tableOf((*Rest).options), tableOf((*Login).options)},
	},
	{
		header:          "device",
		text:            "Settings of the device API. To turn the API on, add device to apis in a [rest] section.",
		enabledInSample: "",
		isReloadable:    false,
		tables:          []optionTable{tableOf((*Device).options)},
	},
	{
		header:          "agent",
		text:            "Settings of the agent API. To turn the API on, add agent to apis in a [rest] section.",
		enabledInSample: "",
		isReloadable:    false,
		tables:          []optionTable{tableOf((*Agent).options)},
	},
}

const supervisorSection = "rpcinterface:supervisor"

func factoryOptions(*section) []option {
	return []option{{
		name:            factoryKey,
		value:           "supervisor.rpcinterface:make_main_rpcinterface",
		text:            "the Python function that creates Supervisor's RPC interface; only Supervisor uses it",
		kind:            requiredValue,
		isReadElsewhere: true,
	}}
}

func fastCGIOptions(*section) []option {
	return []option{
		{name: "command", value: "/bin/cat", text: "the command line", kind: requiredValue, isReadElsewhere: true},
		{
			name:            "socket",
			value:           "unix:///tmp/%(program_name)s.sock",
			text:            "the socket that the processes share: unix:///path or tcp://host:port",
			kind:            requiredValue,
			isReadElsewhere: true,
		},
	}
}

func includeOptions(*section) []option {
	return []option{{
		name:            "files",
		value:           "conf.d/*.conf",
		text:            "glob patterns, separated by spaces; a relative pattern starts at the directory of this file",
		kind:            requiredValue,
		isReadElsewhere: true,
	}}
}

// SectionKind returns the part of a section name before the colon. For [rpcinterface:supervisor] and
// [rpcinterface:supvisors] it returns the whole name.
func SectionKind(section string) string {
	if section == supvisorsSection || section == supervisorSection {
		return section
	}
	kind, _, _ := strings.Cut(section, ":")
	return kind
}

// optionsByKind maps each kind of section to a function that returns its options by name. The inner maps are
// built lazily, because a daemon needs only a few of them.
var optionsByKind = sync.OnceValue(func() map[string]func() map[string]*option {
	all := map[string]func() map[string]*option{}
	for _, k := range sectionTypes {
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
	if options := optionsByKind()[SectionKind(section)]; options != nil {
		return options()
	}
	return nil
}

// blankSection returns an empty section. It serves callers that need an option table but read no file.
func blankSection() *section {
	l := &loader{doc: new(ini.Document)}
	l.reset()
	return l.section("")
}

func (k sectionType) options(s *section) (all []option) {
	for _, t := range k.tables {
		all = append(all, t(s)...)
	}
	if kind := SectionKind(k.header); supportsNodesOption(kind) && kind != ProgramDefault {
		nodes := option{
			name:            ini.NodesKey,
			value:           "web*,n3",
			text:            "the nodes that this section applies to, as nicks, patterns or stereotypes",
			kind:            exampleValue,
			fallback:        "all nodes",
			isReadElsewhere: true,
		}
		if kind == Programs.String() {
			nodes = nodes.open()
		}
		all = append(all, nodes)
	}
	return all
}

// KnownOptions maps each kind of section to the sorted names of its options.
func KnownOptions() map[string][]string {
	names := map[string][]string{}
	for kind, options := range optionsByKind() {
		names[kind] = slices.Sorted(maps.Keys(options()))
	}
	return names
}

// IsOption reports whether a section can have an option.
func IsOption(section, key string) bool { return optionsOf(section)[key] != nil }

// Prerequisites returns the options, including aliases, of which at least one must be set for key to have an
// effect.
func Prerequisites(section, key string) (needs []string) {
	options := optionsOf(section)
	if options[key] == nil {
		return nil
	}
	direct := options[key].prerequisites
	if len(direct) == 0 {
		return nil
	}
	needs = slices.Clone(direct)
	for name, option := range options {
		if slices.Contains(direct, option.canonicalName) {
			needs = append(needs, name)
		}
	}
	slices.Sort(needs[len(direct):])
	return needs
}
