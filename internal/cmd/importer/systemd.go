package importer

import (
	"path/filepath"
	"slices"
	"strings"
)

const onlyGrants = "the daemon can only grant paths. List those that the program needs in writable or readable"

// sandboxing are the protections without a counterpart.
const sandboxing = `Protect* Private* Restrict* SystemCall* LockPersonality MemoryDenyWriteExecute RemoveIPC
	KeyringMode ProcSubset DevicePolicy DeviceAllow SecureBits Root* BindPaths BindReadOnlyPaths Mount*
	TemporaryFileSystem ExecPaths NoExecPaths AppArmorProfile SELinuxContext SmackProcessLabel NetworkNamespacePath`

var unitVerdicts = []verdict{
	{"Description Documentation", same, "it describes the unit and changes nothing"},
	{"WantedBy RequiredBy", same, "the program starts with the daemon or by its schedule"},
	{"DefaultDependencies IgnoreOnIsolate", same, "programs take no part in the boot order"},
	{"PassEnvironment", same, "the program gets all variables of the daemon"},
	{"UnsetEnvironment", leftOut, "the program gets all variables of the daemon. Put env -u NAME before the command"},
	{"RuntimeDirectoryPreserve", leftOut,
		"the daemon removes the folder after each run. Use state_directory to keep it"},
	{"NotifyAccess", same, "every process of the program can notify"},
	{"SyslogIdentifier", same, "the log has the name of the program"},
	{"Alias Also DefaultInstance", leftOut, "a program has one name. Use that one, and import the other units too"},
	{"ExecReload ReloadSignal", leftOut,
		"the daemon has no reload command. Use supervisorctl signal HUP, or a restart"},
	{"PIDFile GuessMainPID", leftOut, "the daemon knows the pid of its child. Keep the program in the foreground"},
	{"Before", leftOut, "the later program names the order. Add depends_on there"},
	{"Conflicts", leftOut, "the daemon does not keep programs apart. Give one of them autostart=false"},
	{"OnFailure OnSuccess FailureAction SuccessAction StartLimitAction", leftOut,
		"use post_stop, or a [notify:x] section"},
	{"Condition* Assert* RequiresMountsFor", leftOut, "the program starts without this check. Write it as pre_start"},
	{"LoadCredential* SetCredential* ImportCredential", leftOut, "the daemon has no credentials. Use secret_env"},
	{"LogsDirectory CacheDirectory ConfigurationDirectory", leftOut,
		"the daemon does not create this folder. Create it"},
	{"StateDirectoryMode RuntimeDirectoryMode", leftOut, "the daemon chooses the mode. Call chmod in pre_start"},
	{"ProtectHome ReadOnly* Inaccessible*", leftOut, onlyGrants},
	{"IPAddress* SocketBind*", leftOut, "the daemon does not filter the network. Use a firewall rule for the user"},
	{sandboxing, leftOut, "the daemon has no such protection. Set it in the unit of the daemon, for all programs, " +
		"or keep this program under systemd"},
	{"Limit*", leftOut, "the daemon does not set this limit. Put prlimit before the command"},
	{"IOScheduling* CPUScheduling*", leftOut, "the daemon sets only nice. Put ionice or chrt before the command"},
	{"CPU* IO* BlockIO* Memory* Startup* Allowed* Slice", leftOut,
		"the daemon has no such limit. Use cpu_max, memory_max or nice, or set it in the unit of the daemon"},
	{"RandomizedDelaySec FixedRandomDelay", leftOut, noRandomDelay},
	{"AccuracySec", same, "the job starts on time"},
	{"Listen*", leftOut, "the daemon passes only TCP and Unix stream sockets. Let the program open this one"},
}

// translateUnits runs after all files are read, because units refer to each other.
func (t *translation) translateUnits() error {
	triggers, err := t.loadPartners()
	if err != nil {
		return err
	}
	for _, u := range t.units {
		switch {
		case u.settings == nil:
			s := &setting{file: u.path, line: 1, name: "unit", value: u.name}
			s.leaveOut("the unit is empty or masked, so it becomes no program. Remove it from the import")
			t.settings = append(t.settings, s)
		case strings.HasSuffix(u.stem(), "@"):
			u.settings.judge(leftOut, "a template needs an instance. Import %sNAME%s, which need not exist",
				u.stem(), u.kind())
		case u.kind() == ".service":
			t.translateService(u)
		}
	}
	for _, u := range t.units {
		switch target := triggers[u]; {
		case u.kind() == ".service":
		case u.section("Socket").last("Accept").isTrue():
			u.settings.judge(leftOut, "the daemon starts no process for each connection. Keep this socket under "+
				"systemd")
		case target == nil || target.program == nil:
			u.settings.judge(leftOut, "its service %s is no program. Put that unit beside it, or remove this one",
				u.triggered())
		case u.kind() == ".timer":
			target.program.addTimer(u)
		default:
			target.program.addSocket(u)
		}
	}
	for _, u := range t.units {
		t.addUnitDependencies(u)
		for _, s := range u.settings {
			if s.result == unjudged && s.isUnitDefault() {
				s.keep("the default")
			}
		}
		u.settings.judgeRest(unitVerdicts)
	}
	return nil
}

// isUnitDefault reports whether a setting only restates a default. Other zeros and blanks can be limits.
func (s *setting) isUnitDefault() bool {
	const switches = `Protect* Private* Restrict* LockPersonality MemoryDenyWriteExecute RemoveIPC NoNewPrivileges
		DynamicUser PermissionsStartOnly Persistent Accept RuntimeDirectoryPreserve RandomizedDelaySec`
	return s.value == "" && s.section != "" || s.isFalse() && among(s.name, switches) ||
		s.name == "StandardInput" && s.value == "null"
}

// triggered returns the name of the service that a timer or a socket starts.
func (u *unit) triggered() string {
	s := u.section("Timer", "Socket").last("Unit", "Service")
	s.keep("it names the program")
	return u.expand(s.or(u.stem()+".service"), s)
}

// loadPartners completes the units: a service with the timer and the socket beside it, and these with their service.
// It returns the service of each timer and socket.
func (t *translation) loadPartners() (map[*unit]*unit, error) {
	triggers := map[*unit]*unit{}
	for i := 0; i < len(t.units); i++ { // the list grows
		u := t.units[i]
		names := []string{u.stem() + ".timer", u.stem() + ".socket"}
		if u.kind() != ".service" {
			names = []string{u.triggered()}
			triggers[u] = t.findUnit(u, names[0])
		}
		for _, name := range names {
			path := filepath.Join(filepath.Dir(u.path), name)
			if unitOf(path) == "" || findUnitFile(path) == "" {
				continue
			}
			partner, err := t.loadUnit(path)
			if err != nil {
				return nil, err
			}
			triggers[u] = partner
		}
	}
	return triggers, nil
}

// findUnit returns the unit that another one means by a name: the one beside it, or else any. It is nil for none.
func (t *translation) findUnit(from *unit, name string) (found *unit) {
	for _, u := range t.units {
		if u.name == name && (found == nil || filepath.Dir(u.path) == filepath.Dir(from.path)) {
			found = u
		}
	}
	return found
}

// bootUnits are up before the daemon starts any program.
const bootUnits = "network.target basic.target sysinit.target local-fs.target syslog.target sockets.target"

func (t *translation) addUnitDependencies(u *unit) {
	all := u.section("Unit").named("Requires", "Requisite", "BindsTo", "PartOf", "Wants", "After")
	for _, s := range all {
		s.keep("it is up before the program starts")
		for _, name := range u.words(s) {
			switch other := t.findUnit(u, name); {
			case among(name, bootUnits) || other != nil && (other.kind() != ".service" || other.stem() == u.stem()):
			case other == nil || other.program == nil || u.program == nil:
				s.leaveOut("%s is not among the imported programs. Import it too, or name it in the unit of the "+
					"daemon", name)
			default:
				u.program.addUnitDependency(s, other.program)
			}
		}
	}
}

func (p *program) addUnitDependency(s *setting, target *program) {
	known := slices.IndexFunc(p.needs, func(d dependency) bool { return d.target == target })
	key := "depends_on"
	switch s.name {
	case "Wants":
		if target.has("autostart") {
			s.leaveOut("%s does not start with the daemon. Add depends_on if the program needs it", target.name)
		}
		return
	case "After":
		if p.requires(target) {
			s.keep("the dependency gives the order")
			return
		}
		if target.has("autostart") {
			s.leaveOut("depends_on would also start %s. Add it if the program needs that", target.name)
			return
		}
		s.differ(alsoStarts, target.name)
	case "BindsTo":
		key = "restart_with"
	case "PartOf":
		key = "restart_with"
		s.differ(alsoStarts, target.name)
	default:
		if !target.oneShot {
			s.differ("a stop of %s does not stop this program. For that, use restart_with", target.name)
		}
	}
	if known >= 0 && key == "restart_with" {
		p.needs[known].key = key
	} else if known >= 0 {
		key = p.needs[known].key
	}
	p.needs = append(p.needs, dependency{key, target, s, target.oneShot})
}

// requires reports whether the unit of a program has a hard dependency on another.
func (p *program) requires(target *program) bool {
	return slices.ContainsFunc(p.settings.named("Requires", "Requisite", "BindsTo", "PartOf"), func(s *setting) bool {
		return slices.Contains(strings.Fields(s.value), target.name+".service")
	})
}
