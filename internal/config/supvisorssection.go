package config

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/lib/secret"
	"github.com/supvisors/supvisors/rules"
)

const (
	supvisorsSection = "rpcinterface:supvisors"
	factoryKey       = "supervisor.rpcinterface_factory"
	supvisorsFailure = "Could not make supvisors rpc interface: "
)

// readSupvisors reads the [rpcinterface:supvisors] section. It returns nil if the section is missing.
func (l *loader) readSupvisors(inet []InetServer) *Supvisors {
	if !l.doc.Has(supvisorsSection) {
		return nil
	}
	s := l.section(supvisorsSection)
	v := &Supvisors{}
	s.read(v.Log.options(s))
	v.Log.resolveFile(s)
	s.lenient = true
	s.read(v.options(s))
	s.lenient = false
	_, secret := s.lookup("cluster_secret")
	if file, both := s.lookup("cluster_secret_file"); secret && both {
		s.failAt(file.Pos, "cluster_secret_file", "cluster_secret is also set: remove one of the two")
	}
	s.read(v.extensionOptions(s))
	s.readInstances(v, inet)
	s.checkIdentityConflicts(v, inet)
	s.checkSynchroOptions(v)
	s.preferNodeTimeout(v)
	return v
}

// options returns the options that the original Supvisors has. As in Supvisors, an invalid value causes a
// warning and the default applies.
func (v *Supvisors) options(s *section) []option {
	return []option{
		{name: factoryKey, isReadElsewhere: true},
		manualOption("supvisors_list", "<one>127.0.0.1:9001,<two>127.0.0.1:9002",
			"the nodes of the cluster, as host, host:port or <nick>host:port, separated by commas",
			&v.Instances).defaultingTo("only this node"),
		newOption("software_name", "Plant", "the title of the web pages", &v.SoftwareName, parseString).
			withoutDefault(),
		newOption("software_icon", "plant.png", "the icon of the web pages",
			&v.SoftwareIcon, s.firstFileParser("software_icon")).withoutDefault(),
		newOption("stereotypes", "edge", "labels by which rules and the option nodes can select this node",
			&v.Stereotypes, parseNames).withoutDefault(),
		newOption("multicast_group", "239.0.0.1:7777",
			"the multicast address:port at which nodes discover each other without supvisors_list",
			&v.MulticastGroup, parseMulticastGroup).withoutDefault(),
		newOption("multicast_interface", "127.0.0.1",
			"the IP address of the network interface for multicast discovery",
			&v.MulticastInterface, parseInterface).defaultingTo("chosen by the system"),
		newOption("multicast_ttl", "1", "the time to live (hop limit) of multicast discovery packets",
			&v.MulticastTTL, rangeParser("multicast_ttl", 0, 255)),
		newOption("rules_files", "rules/*.xml", "glob patterns of the XML rules files, separated by spaces",
			&v.RulesFiles, s.filesParser("rules_files")).withoutDefault(),
		newOption("css_files", "plant.css", "additional style sheets for the web pages",
			&v.CSSFiles, s.filesParser("css_files")).withoutDefault(),
		newOption("event_link", "NONE", "the protocol of the event interface: NONE, ZMQ or WS",
			&v.EventLink, ParseEventLink),
		newOption("event_port", "9003",
			"the port of the event interface",
			&v.EventPort, rangeParser("port", 1, 65535)).defaultingTo("the port of [inet_http_server] plus 1"),
		newOption("auto_fence", "false",
			"keep a lost node isolated even if it returns; "+
				"to readmit the node, stop it, restart the others with sreload, and start it",
			&v.AutoFence, ini.Bool),
		newOption("disabilities_file", "/tmp/disabled.json",
			"the file that stores which programs are disabled",
			&v.DisabilitiesFile, parseOptionalPath).
			defaultingTo("a file in the state folder"),
		newOption("tail_limit", "1KB", "how much of a log a web page shows", &v.TailLimit, ini.ByteSize),
		newOption("tailf_limit", "1KB", "how much existing output a web page shows when it starts to follow a log",
			&v.TailfLimit, ini.ByteSize),
		{
			name:  "stats_enabled",
			value: "ALL",
			text:  "which statistics are collected: ALL, HOST, PROCESS or OFF",
			field: funcField{
				write: func(text string) error {
					kinds, err := parseStatistics(text)
					if err == nil {
						v.HostStats = kinds.host
						v.ProcessStats = kinds.process
					}
					return err
				},
				read: func() any { return [...]bool{v.HostStats, v.ProcessStats} },
			},
		},
		newOption("stats_collecting_period", "5", "seconds between two samples of the statistics",
			&v.CollectingPeriod, periodParser("stats_collecting_period")),
		newOption("stats_periods", "10",
			"up to three periods over which statistics are averaged, in seconds and separated by commas",
			&v.StatsPeriods, parsePeriods),
		newOption("stats_histo", "200", "how many values are kept for each of the stats_periods",
			&v.StatsHisto, rangeParserWithUnit("stats_histo", 10, 1500, " (seconds)")),
		newOption("stats_irix_mode", "false",
			"show the CPU use of a process as a percentage of one core instead of all cores",
			&v.IrixMode, ini.Bool),
		newOption("supvisors_failure_strategy", "CONTINUE",
			"what to do when a node that synchro_options requires is lost: CONTINUE, RESYNC or SHUTDOWN; "+
				"always CONTINUE if synchro_options includes TIMEOUT",
			&v.FailureStrategy, enumParser("supvisors_failure_strategy", rules.FailureShutdown)),
		newOption("starting_strategy", "CONFIG",
			"how the Master chooses the node for a process: CONFIG, LESS_LOADED, MOST_LOADED, LOCAL, "+
				"LESS_LOADED_NODE or MOST_LOADED_NODE",
			&v.Starting, enumParser("starting_strategy", rules.MostLoadedNode)),
		newOption("conciliation_strategy", "USER",
			"what to do if a managed process runs on several nodes: SENICIDE (keep the newest), "+
				"INFANTICIDE (keep the oldest), USER (wait for a user), STOP, RESTART or RUNNING_FAILURE",
			&v.Conciliation, enumParser("conciliation_strategy", rules.ConciliationRunningFailure)),
		newOption("synchro_options", "STRICT,TIMEOUT,CORE",
			"a starting cluster waits until one of these conditions holds: STRICT (all of "+
				"supvisors_list are up), LIST (all known nodes are up), CORE (all core_identifiers are up), "+
				"TIMEOUT (synchro_timeout has passed) or USER (a user runs end_sync)",
			&v.SynchroOptions, parseSynchroOptions),
		newOption("synchro_timeout", "15",
			"seconds that a starting cluster waits for missing nodes if synchro_options includes TIMEOUT",
			&v.SynchroTimeout, secondsParser(rangeParserWithUnit("synchro_timeout", 15, 1200, " (seconds)"))),
		newOption("inactivity_ticks", strconv.Itoa(defaultInactivityTicks),
			"lengthens the wait for a silent node, from 2 to 720; "+
				"by default such a node is lost after about 10 seconds, and no value shortens that",
			&v.InactivityTicks, rangeParserWithUnit("inactivity_ticks", 2, 720, "")),
		newOption("core_identifiers", "one",
			"the nodes that CORE in synchro_options waits for; they are also preferred as Master",
			&v.CoreIdentifiers, parseNames).withoutDefault(),
	}
}

// extensionOptions returns the cluster options that the original Supvisors does not have. An invalid value is
// an error.
func (v *Supvisors) extensionOptions(s *section) []option {
	return []option{
		newOption("join", "127.0.0.1:9002",
			"the addresses of existing nodes through which this node joins their cluster", &v.Join, parseJoin).
			withoutDefault(),
		newOption("strict_consistency", "true",
			"isolate a node whose strategies or auto_fence differ from this node's; false only warns",
			&v.StrictConsistency, ini.Bool),
		newOption("strict_rules", "true",
			"reject all rules if a rules file has an error; false rejects only the rules of the affected application",
			&v.StrictRules, ini.Bool),
		newOption("wait_exit_limit", "0",
			"seconds that a start sequence waits for a program with wait_exit; 0 for no limit",
			&v.WaitExitLimit, parseSeconds),
		newOption("ownership_lease", "15",
			"the duration in seconds of the lease that lets a node run an exclusive process, "+
				"or one with the partition_policy QUORUM",
			&v.OwnershipLease, secondsParser(rangeParserWithUnit("ownership_lease", 2, 60, " (seconds)"))).
			defaultingTo("15"),
		newOption("node_timeout", "1",
			"seconds of silence after which a node counts as lost",
			&v.NodeTimeout, parseNodeTimeout).defaultingTo("about 10, or longer with inactivity_ticks"),
		newOption("service_address", "192.0.2.7",
			"the IP address that service discovery publishes for this node",
			&v.ServiceAddress, parseServiceAddress).defaultingTo("the address at which other nodes reach this node"),
		newOption("cluster_identity", "false",
			"authenticate nodes with certificates from the cluster's own CA; "+
				"supvisors cluster init and supvisors join set this up",
			&v.Identity, ini.Bool),
		newOption("cluster_secret", "secret",
			"the shared secret that encrypts gossip and signs requests between nodes",
			&v.ClusterSecret, parseSecret).defaultingTo("the login of [inet_http_server]"),
		newOption("cluster_secret_file", "cluster.secret",
			"a file that holds the shared secret, as an alternative to cluster_secret",
			&v.ClusterSecret, s.readSecret).withoutDefault(),
	}
}

// options returns the options of the cluster log. As in Supvisors, an invalid value prevents the start.
func (log *SupvisorsLog) options(*section) []option {
	return []option{
		newOption("logfile", autoLog, "the log file for cluster messages; AUTO uses the daemon's log",
			&log.File, withStartupError(parseLogFile)),
		newOption("logfile_maxbytes", "50MB", "the size at which this log is rotated",
			&log.MaxBytes, withStartupError(ini.ByteSize)),
		newOption("logfile_backups", "10", "how many rotated logs are kept", &log.Backups, withStartupError(ini.Int)),
		newOption("loglevel", "info", "the log level: critical, error, warn, info, debug, trace or blather",
			&log.Level, withStartupError(ini.Level)),
	}
}

func (log *SupvisorsLog) resolveFile(s *section) {
	log.Own = log.File != autoLog
	switch log.File {
	case autoLog:
		log.File = ""
	case "", syslogFile:
	default:
		s.normalizePath("logfile", &log.File)
	}
}

// withStartupError wraps a parser so that its errors have the prefix that Supervisor prints when Supvisors
// fails to start.
func withStartupError[T any](parse func(string) (T, error)) func(string) (T, error) {
	return func(text string) (T, error) {
		value, err := parse(text)
		if err != nil {
			err = fmt.Errorf("%s%w", supvisorsFailure, err)
		}
		return value, err
	}
}

// manualClusterOptions lists the options that configure a cluster manually. They conflict with
// cluster_identity.
var manualClusterOptions = []string{"supvisors_list", "join", "multicast_group", "cluster_secret",
	"cluster_secret_file"}

// ManualClusterOption returns the section and name of the first option that conflicts with cluster_identity, or
// empty strings if there is none.
func (c *Config) ManualClusterOption() (section, key string) {
	for _, key := range manualClusterOptions {
		if _, given := c.Document().Lookup(supvisorsSection, key); given {
			return supvisorsSection, key
		}
	}
	for _, i := range c.Inet {
		if i.CertFile != "" {
			return i.Section, "certfile"
		}
	}
	return "", ""
}

// checkIdentityConflicts reports the options that cannot be combined with cluster_identity.
func (s *section) checkIdentityConflicts(v *Supvisors, inet []InetServer) {
	if !v.Identity {
		return
	}
	for _, key := range manualClusterOptions {
		if value, given := s.lookup(key); given {
			s.failAt(value.Pos, key,
				"cluster_identity authenticates nodes by their certificates, so it conflicts with this option: "+
					"remove one of the two")
		}
	}
	for _, i := range inet {
		if i.CertFile != "" {
			s.failAt(i.Pos, "", "with cluster_identity the port uses the certificate of the node: "+
				"remove either certfile in ["+i.Section+"] or cluster_identity")
		}
	}
}

func parseSecret(s string) (secret.String, error) {
	if s == "" {
		return "", fmt.Errorf("the secret is empty")
	}
	return secret.String(s), nil
}

// maxSecret is the maximum size of cluster_secret_file, in bytes.
const maxSecret = 64 << 10

// readSecret returns the content of a secret file, without leading and trailing white space.
func (l *loader) readSecret(path string) (secret.String, error) {
	path, err := l.resolvePath(path)
	if err != nil {
		return "", err
	}
	info, err := os.Stat(path)
	if err != nil {
		return "", fmt.Errorf("read the secret: %w", err)
	}
	if !info.Mode().IsRegular() || info.Size() > maxSecret {
		return "", fmt.Errorf("read the secret: %s is not a regular file of at most %d bytes", path, maxSecret)
	}
	text, err := os.ReadFile(path)
	if err != nil {
		return "", fmt.Errorf("read the secret: %w", err)
	}
	return parseSecret(strings.TrimSpace(string(text)))
}

// readInstances reads supvisors_list and drops duplicate nodes with a warning. It also checks that a TCP server
// is configured.
func (s *section) readInstances(v *Supvisors, inet []InetServer) {
	if len(inet) == 0 {
		s.fail(supvisorsFailure + "Supervisor MUST be configured using inet_http_server: " + s.path)
		return
	}
	list, ok := s.lookupExpanded("supvisors_list")
	if !ok {
		return
	}
	items, _ := parseNames(list.Text)
	for _, item := range items {
		instance, err := ParseInstance(item, inet[0].Port, v.EventPort)
		if err != nil {
			s.failWith(list.Pos, "", fmt.Errorf("%s%w", supvisorsFailure, err))
			continue
		}
		same := func(other Instance) bool {
			return other.Nick == instance.Nick || other.Identifier() == instance.Identifier()
		}
		if i := slices.IndexFunc(v.Instances, same); i >= 0 {
			s.warn(Problem{
				Pos:     list.Pos,
				Section: s.name,
				Key:     "supvisors_list",
				Text:    fmt.Sprintf("%s names the same node as %s and is ignored", item, v.Instances[i]),
			})
			continue
		}
		v.Instances = append(v.Instances, instance)
	}
}

// checkSynchroOptions removes the synchro_options that cannot work with the other settings. The warnings match
// those of Supvisors.
func (s *section) checkSynchroOptions(v *Supvisors) {
	at := s.optionPos("synchro_options")
	drop := func(option rules.SyncOption, empty bool, needs string) {
		if i := slices.Index(v.SynchroOptions, option); i >= 0 && empty {
			s.warn(Problem{
				Pos:     at,
				Section: s.name,
				Key:     "synchro_options",
				Text:    fmt.Sprintf("cancellation of synchro_options %s with no %s", option, needs),
			})
			v.SynchroOptions = slices.Delete(v.SynchroOptions, i, i+1)
		}
	}
	_, hasList := s.lookup("supvisors_list")
	drop(rules.SyncCore, len(v.CoreIdentifiers) == 0, "core_identifiers")
	drop(rules.SyncStrict, !hasList || len(v.Instances) == 0, "supvisors_list")
	if len(v.SynchroOptions) == 0 {
		s.failAt(at, "synchro_options", supvisorsFailure+"synchro_options shall not be empty")
	}
	if slices.Contains(v.SynchroOptions, rules.SyncTimeout) && v.FailureStrategy != rules.FailureContinue {
		s.warn(Problem{
			Pos:     s.optionPos("supvisors_failure_strategy"),
			Section: s.name,
			Key:     "supvisors_failure_strategy",
			Text:    "force supvisors_failure_strategy=CONTINUE because it is incompatible with synchro_options=TIMEOUT",
		})
		v.FailureStrategy = rules.FailureContinue
	}
}

// filesParser returns a parser for space-separated glob patterns, whose placeholders are expanded a second time
// as in Supvisors. A relative pattern is tried in the directory of the configuration file first, and then in
// the working directory, where Supvisors looks.
func (s *section) filesParser(key string) func(string) ([]string, error) {
	return func(text string) ([]string, error) {
		patterns, err := s.expand(text, "rpcinterface.supvisors")
		if err != nil {
			return nil, err
		}
		var found []string
		for _, pattern := range strings.Fields(patterns) {
			for _, file := range globBeside(s.here, pattern) {
				abs, err := filepath.Abs(file)
				if err != nil {
					return nil, fmt.Errorf("find %s: %w", file, err)
				}
				found = append(found, abs)
			}
		}
		if text != "" && len(found) == 0 {
			v, _ := s.lookup(key)
			s.warn(Problem{Pos: v.Pos, Section: s.name, Key: key, Text: "no file found matching " + text})
		}
		slices.Sort(found)
		return slices.Compact(found), nil
	}
}

// globBeside returns the files that match a pattern. It tries a relative pattern in dir first.
func globBeside(dir, pattern string) []string {
	if !filepath.IsAbs(pattern) {
		if files := ini.Glob(filepath.Join(dir, pattern)); len(files) > 0 {
			return files
		}
	}
	return ini.Glob(pattern)
}

// firstFileParser is like filesParser, but yields only the first regular file. It warns if several files match.
func (s *section) firstFileParser(key string) func(string) (string, error) {
	return func(text string) (string, error) {
		files, err := s.filesParser(key)(text)
		if err != nil {
			return "", err
		}
		files = slices.DeleteFunc(files, func(file string) bool {
			info, err := os.Stat(file)
			return err != nil || !info.Mode().IsRegular()
		})
		if len(files) == 0 {
			return "", nil
		}
		if len(files) > 1 {
			v, _ := s.lookup(key)
			s.warn(Problem{
				Pos:     v.Pos,
				Section: s.name,
				Key:     key,
				Text:    fmt.Sprintf("multiple candidates found matching %s - %s", text, ini.ReprList(files)),
			})
		}
		return files[0], nil
	}
}

// FindRulesFiles evaluates the patterns of rules_files again and returns the files that currently match.
func (c *Config) FindRulesFiles() []string {
	l := c.source.newLoader()
	l.readSupervisord() // The patterns may use variables from [supervisord] environment.
	s, v := l.section(supvisorsSection), &Supvisors{}
	s.read(slices.DeleteFunc(v.options(s), func(o option) bool { return o.name != "rules_files" }))
	return v.RulesFiles
}
