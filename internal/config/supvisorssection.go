package config

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/secret"
	"github.com/supvisors/supvisors/rules"
)

const (
	supvisorsSection = "rpcinterface:supvisors"
	factoryKey       = "supervisor.rpcinterface_factory"
	supvisorsFailure = "Could not make supvisors rpc interface: "
)

// supvisors reads [rpcinterface:supvisors].
func (l *loader) supvisors(inet []InetServer) *Supvisors {
	if !l.doc.Has(supvisorsSection) {
		return nil
	}
	s := l.section(supvisorsSection)
	v := &Supvisors{}
	s.read(v.Log.options(s))
	v.Log.settle(s)
	s.lenient = true
	s.read(v.options(s))
	s.lenient = false
	_, secret := s.lookup("cluster_secret")
	if file, both := s.lookup("cluster_secret_file"); secret && both {
		s.failAt(file.Pos, "cluster_secret_file", "cluster_secret is given too, and only one of them can hold")
	}
	s.read(v.added(s))
	s.instances(v, inet)
	s.identity(v, inet)
	s.synchronization(v)
	s.preferNodeTimeout(v)
	return v
}

// options returns those of Supvisors. As there, a bad value is a warning and the default holds.
func (v *Supvisors) options(s *section) []option {
	return []option{
		{name: factoryKey, apart: true},
		apart("supvisors_list", "<one>127.0.0.1:9001,<two>127.0.0.1:9002",
			"e.g. all nodes; without it, this node alone", &v.Instances),
		row("software_name", "Plant", "e.g. the title of the web pages", &v.SoftwareName, plain),
		row("software_icon", "plant.png", "e.g. the icon of the web pages", &v.SoftwareIcon,
			s.firstFile("software_icon")),
		row("stereotypes", "edge", "e.g. names that rules can use for this node", &v.Stereotypes, parseNames),
		row("multicast_group", "239.0.0.1:7777", "e.g. the address at which nodes without a list find each other",
			&v.MulticastGroup, parseMulticastGroup),
		row("multicast_interface", "127.0.0.1",
			"e.g. the address of the interface for it; without it, the system chooses", &v.MulticastInterface,
			parseInterface),
		row("multicast_ttl", "1", "how many routers these messages can pass", &v.MulticastTTL,
			between("multicast_ttl", 0, 255)),
		row("rules_files", "rules/*.xml", "e.g. the rules files of the applications", &v.RulesFiles,
			s.files("rules_files")),
		row("css_files", "plant.css", "e.g. styles of the pages", &v.CSSFiles, s.files("css_files")),
		row("event_link", "NONE", "the protocol of the event interface: NONE, ZMQ or WS", &v.EventLink, ParseEventLink),
		row("event_port", "9003",
			"e.g. the port of the event interface; without it, the port of [inet_http_server] plus 1", &v.EventPort,
			between("port", 1, 65535)),
		row("auto_fence", "false", "isolate a lost node until it is restarted", &v.AutoFence, ini.Bool),
		row("disabilities_file", "/tmp/disabled.json", "e.g. the file that remembers disabled programs",
			&v.DisabilitiesFile, parseOptionalPath),
		row("tail_limit", "1KB", "how much of a log a web page shows", &v.TailLimit, ini.ByteSize),
		row("tailf_limit", "1KB", "how much of a log a web page shows at first if it follows the log", &v.TailfLimit,
			ini.ByteSize),
		{
			name:  "stats_enabled",
			value: "ALL",
			text:  "which statistics are collected: ALL, HOST, PROCESS or OFF",
			field: part{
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
		row("stats_collecting_period", "5", "seconds between two samples", &v.CollectingPeriod,
			parsePeriod("stats_collecting_period")),
		row("stats_periods", "10", "up to three periods in seconds, separated by commas", &v.StatsPeriods,
			parsePeriods),
		row("stats_histo", "200", "how many samples are kept", &v.StatsHisto,
			limited("stats_histo", 10, 1500, " (seconds)")),
		row("stats_irix_mode", "false", "show the CPU load of a process relative to one core instead of all",
			&v.IrixMode, ini.Bool),
		row("supvisors_failure_strategy", "CONTINUE",
			"what to do when a required node is lost: CONTINUE, RESYNC or SHUTDOWN",
			&v.FailureStrategy, enum("supvisors_failure_strategy", rules.FailureShutdown)),
		row("starting_strategy", "CONFIG",
			"where processes start: CONFIG, LESS_LOADED, MOST_LOADED, LOCAL, LESS_LOADED_NODE or MOST_LOADED_NODE",
			&v.Starting, enum("starting_strategy", rules.MostLoadedNode)),
		row("conciliation_strategy", "USER",
			"what to do if a process runs twice: SENICIDE, INFANTICIDE, USER, STOP, RESTART or RUNNING_FAILURE",
			&v.Conciliation, enum("conciliation_strategy", rules.ConciliationRunningFailure)),
		row("synchro_options", "STRICT,TIMEOUT,CORE",
			"what ends the synchronization of a new cluster: STRICT, LIST, TIMEOUT, CORE or USER", &v.SynchroOptions,
			parseSynchroOptions),
		row("synchro_timeout", "15", "seconds for TIMEOUT", &v.SynchroTimeout,
			seconds(limited("synchro_timeout", 15, 1200, " (seconds)"))),
		row("inactivity_ticks", strconv.Itoa(defaultInactivityTicks),
			"ticks of 5 seconds without news after which a node counts as lost", &v.InactivityTicks,
			limited("inactivity_ticks", 2, 720, "")),
		row("core_identifiers", "one", "e.g. the nodes that the cluster needs to begin", &v.CoreIdentifiers,
			parseNames),
	}
}

// added returns the options that Supvisors does not have. A bad one is an error.
func (v *Supvisors) added(s *section) []option {
	return []option{
		row("join", "127.0.0.1:9002", "e.g. nodes of the cluster that this node joins", &v.Join, parseJoin),
		row("strict_consistency", "true", "isolate a node with other strategies", &v.StrictConsistency, ini.Bool),
		row("strict_rules", "true", "refuse all rules files if one has a mistake", &v.StrictRules, ini.Bool),
		row("wait_exit_limit", "0", "seconds that a start sequence waits for a program with wait_exit; 0 for no limit",
			&v.WaitExitLimit, parseSeconds),
		row("ownership_lease", "5", "seconds that the lease of a process with the partition_policy QUORUM lasts",
			&v.OwnershipLease,
			seconds(limited("ownership_lease", 2, 60, " (seconds)"))),
		row("node_timeout", "1", "e.g. seconds of silence after which a node counts as lost; replaces inactivity_ticks",
			&v.NodeTimeout, parseNodeTimeout),
		row("service_address", "192.0.2.7",
			"e.g. the IP address of the services of this node; without it, the one by which other nodes reach it",
			&v.ServiceAddress, parseServiceAddress),
		row("cluster_identity", "false",
			"nodes identify each other by certificates; supvisors cluster init and supvisors join set this up",
			&v.Identity, ini.Bool),
		row("cluster_secret", "secret",
			"e.g. encrypts the messages between nodes; without it, the login of [inet_http_server] does",
			&v.ClusterSecret, parseSecret),
		row("cluster_secret_file", "cluster.secret", "e.g. a file with the cluster_secret", &v.ClusterSecret,
			s.readSecret),
	}
}

// options returns those of the log. Supvisors does not start with bad ones.
func (log *SupvisorsLog) options(*section) []option {
	return []option{
		row("logfile", autoLog, "the log of the cluster; AUTO is the log of the daemon", &log.File,
			fatal(parseLogFile)),
		row("logfile_maxbytes", "50MB", "the size at which this log is rotated", &log.MaxBytes, fatal(ini.ByteSize)),
		row("logfile_backups", "10", "how many rotated logs are kept", &log.Backups, fatal(ini.Int)),
		row("loglevel", "info", "critical, error, warn, info, debug, trace or blather", &log.Level, fatal(ini.Level)),
	}
}

func (log *SupvisorsLog) settle(s *section) {
	log.Own = log.File != autoLog
	switch log.File {
	case autoLog:
		log.File = ""
	case "", syslogFile:
	default:
		s.normalize("logfile", &log.File)
	}
}

// fatal gives the errors of a value that stops Supvisors the text that Supervisor then ends with.
func fatal[T any](parse func(string) (T, error)) func(string) (T, error) {
	return func(text string) (T, error) {
		value, err := parse(text)
		if err != nil {
			err = fmt.Errorf("%s%w", supvisorsFailure, err)
		}
		return value, err
	}
}

// byHand are the options by which users make a cluster whose nodes do not find and know each other by certificates.
var byHand = []string{"supvisors_list", "join", "multicast_group", "cluster_secret", "cluster_secret_file"}

// ByHand returns the first option by which the cluster is configured by hand, and its section; "" for none.
func (c *Config) ByHand() (section, key string) {
	for _, key := range byHand {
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

// identity refuses what cannot be together with an identity of the cluster's own.
func (s *section) identity(v *Supvisors, inet []InetServer) {
	if !v.Identity {
		return
	}
	for _, key := range byHand {
		if value, given := s.lookup(key); given {
			s.failAt(value.Pos, key,
				"with cluster_identity the nodes know each other by their certificates: leave one of both out")
		}
	}
	for _, i := range inet {
		if i.CertFile != "" {
			s.failAt(i.Pos, "", "with cluster_identity the port has the certificate of the node: leave certfile in ["+
				i.Section+"] or cluster_identity out")
		}
	}
}

func parseSecret(s string) (secret.String, error) {
	if s == "" {
		return "", fmt.Errorf("the secret is empty")
	}
	return secret.String(s), nil
}

// maxSecret bounds the file of a secret, in bytes.
const maxSecret = 64 << 10

// readSecret returns the content of the file without the blanks around it.
func (l *loader) readSecret(path string) (secret.String, error) {
	path, err := l.ownFile(path)
	if err != nil {
		return "", err
	}
	info, err := os.Stat(path)
	if err != nil {
		return "", fmt.Errorf("read the secret: %w", err)
	}
	if !info.Mode().IsRegular() || info.Size() > maxSecret {
		return "", fmt.Errorf("read the secret: %s is no file of at most %d bytes", path, maxSecret)
	}
	text, err := os.ReadFile(path)
	if err != nil {
		return "", fmt.Errorf("read the secret: %w", err)
	}
	return parseSecret(strings.TrimSpace(string(text)))
}

// instances reads supvisors_list. Supvisors needs a TCP server, and takes each node for one identifier.
func (s *section) instances(v *Supvisors, inet []InetServer) {
	if len(inet) == 0 {
		s.fail(supvisorsFailure + "Supervisor MUST be configured using inet_http_server: " + s.path)
		return
	}
	list, ok := s.expanded("supvisors_list")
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

// synchronization drops the options of the synchronization phase that cannot work, with Supvisors' words.
func (s *section) synchronization(v *Supvisors) {
	at := s.place("synchro_options")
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
			Pos:     s.place("supvisors_failure_strategy"),
			Section: s.name,
			Key:     "supvisors_failure_strategy",
			Text:    "force supvisors_failure_strategy=CONTINUE because it is incompatible with synchro_options=TIMEOUT",
		})
		v.FailureStrategy = rules.FailureContinue
	}
}

// files reads blank-separated patterns, expanded once more as Supvisors does. A relative one is looked for beside the
// configuration file, then in the working directory, where Supvisors looks.
func (s *section) files(key string) func(string) ([]string, error) {
	return func(text string) ([]string, error) {
		patterns, err := s.expand(text, "rpcinterface.supvisors")
		if err != nil {
			return nil, err
		}
		var found []string
		for _, pattern := range strings.Fields(patterns) {
			files := ini.Glob(pattern)
			if !filepath.IsAbs(pattern) {
				if beside := ini.Glob(filepath.Join(s.here, pattern)); len(beside) > 0 {
					files = beside
				}
			}
			for _, file := range files {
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

// firstFile reads patterns of which one file is wanted.
func (s *section) firstFile(key string) func(string) (string, error) {
	return func(text string) (string, error) {
		files, err := s.files(key)(text)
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

// FindRulesFiles returns the files that rules_files matches now.
func (c *Config) FindRulesFiles() []string {
	l := c.source.again()
	l.supervisord() // for its variables
	s, v := l.section(supvisorsSection), &Supvisors{}
	s.read(slices.DeleteFunc(v.options(s), func(o option) bool { return o.name != "rules_files" }))
	return v.RulesFiles
}
