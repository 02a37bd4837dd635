// Package systemd imports the services, timers and sockets of systemd.
package systemd

import (
	"path/filepath"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/cmd/importer/draft"
)

const onlyGrants = "the daemon can only grant paths. List those that the program needs in writable or readable"

// sandboxing are the protections without a counterpart.
const sandboxing = `Protect* Private* Restrict* SystemCall* LockPersonality MemoryDenyWriteExecute RemoveIPC
	KeyringMode ProcSubset DevicePolicy DeviceAllow SecureBits Root* BindPaths BindReadOnlyPaths Mount*
	TemporaryFileSystem ExecPaths NoExecPaths AppArmorProfile SELinuxContext SmackProcessLabel NetworkNamespacePath`

var unitVerdicts = []draft.Verdict{
	{Names: "Description Documentation", Result: draft.Same, Text: "it describes the unit and changes nothing"},
	{Names: "WantedBy RequiredBy", Result: draft.Same, Text: "the program starts with the daemon or by its schedule"},
	{Names: "DefaultDependencies IgnoreOnIsolate", Result: draft.Same, Text: "programs take no part in the boot order"},
	{Names: "PassEnvironment", Result: draft.Same, Text: "the program gets all variables of the daemon"},
	{Names: "UnsetEnvironment", Result: draft.LeftOut,
		Text: "the program gets all variables of the daemon. Put env -u NAME before the command"},
	{Names: "RuntimeDirectoryPreserve", Result: draft.LeftOut,
		Text: "the daemon removes the folder after each run. Use state_directory to keep it"},
	{Names: "NotifyAccess", Result: draft.Same, Text: "every process of the program can notify"},
	{Names: "SyslogIdentifier", Result: draft.Same, Text: "the log has the name of the program"},
	{Names: "Alias Also DefaultInstance", Result: draft.LeftOut,
		Text: "a program has one name. Use that one, and import the other units too"},
	{Names: "ExecReload ReloadSignal", Result: draft.LeftOut,
		Text: "the daemon has no reload command. Use supervisorctl signal HUP, or a restart"},
	{Names: "PIDFile GuessMainPID", Result: draft.LeftOut,
		Text: "the daemon knows the pid of its child. Keep the program in the foreground"},
	{Names: "Before", Result: draft.LeftOut, Text: "the later program names the order. Add depends_on there"},
	{Names: "Conflicts", Result: draft.LeftOut,
		Text: "the daemon does not keep programs apart. Give one of them autostart=false"},
	{Names: "OnFailure OnSuccess FailureAction SuccessAction StartLimitAction", Result: draft.LeftOut,
		Text: "use post_stop, or a [notify:x] section"},
	{Names: "Condition* Assert* RequiresMountsFor", Result: draft.LeftOut,
		Text: "the program starts without this check. Write it as pre_start"},
	{Names: "LoadCredential* SetCredential* ImportCredential", Result: draft.LeftOut,
		Text: "the daemon has no credentials. Use secret_env"},
	{Names: "LogsDirectory CacheDirectory ConfigurationDirectory", Result: draft.LeftOut,
		Text: "the daemon does not create this folder. Create it"},
	{Names: "StateDirectoryMode RuntimeDirectoryMode", Result: draft.LeftOut,
		Text: "the daemon chooses the mode. Call chmod in pre_start"},
	{Names: "ProtectHome ReadOnly* Inaccessible*", Result: draft.LeftOut, Text: onlyGrants},
	{Names: "IPAddress* SocketBind*", Result: draft.LeftOut,
		Text: "the daemon does not filter the network. Use a firewall rule for the user"},
	{Names: sandboxing, Result: draft.LeftOut,
		Text: "the daemon has no such protection. Set it in the unit of the daemon, for all programs, " +
			"or keep this program under systemd"},
	{Names: "Limit*", Result: draft.LeftOut,
		Text: "the daemon does not set this limit. Put prlimit before the command"},
	{Names: "IOScheduling* CPUScheduling*", Result: draft.LeftOut,
		Text: "the daemon sets only nice. Put ionice or chrt before the command"},
	{Names: "CPU* IO* BlockIO* Memory* Startup* Allowed* Slice", Result: draft.LeftOut,
		Text: "the daemon has no such limit. Use cpu_max, memory_max or nice, or set it in the unit of the daemon"},
	{Names: "RandomizedDelaySec FixedRandomDelay", Result: draft.LeftOut, Text: draft.NoRandomDelay},
	{Names: "AccuracySec", Result: draft.Same, Text: "the job starts on time"},
	{Names: "Listen*", Result: draft.LeftOut,
		Text: "the daemon passes only TCP and Unix stream sockets. Let the program open this one"},
}

// Units collects the units of an import, which are translated together.
type Units struct {
	*draft.Translation
	units  []*unit
	unitAt map[string]*unit // by absolute path and name
}

// NewUnits returns an empty set that adds its programs to t.
func NewUnits(t *draft.Translation) *Units { return &Units{Translation: t, unitAt: map[string]*unit{}} }

// Add reads a unit with its drop-ins.
func (t *Units) Add(path string) error {
	_, err := t.loadUnit(path)
	return err
}

// Translate runs after all files are read, because units refer to each other.
func (t *Units) Translate() error {
	triggers, err := t.loadPartners()
	if err != nil {
		return err
	}
	for _, u := range t.units {
		switch {
		case u.settings == nil:
			s := &draft.Setting{File: u.path, Line: 1, Name: "unit", Value: u.name}
			s.LeaveOut("the unit is empty or masked, so it becomes no program. Remove it from the import")
			t.Settings = append(t.Settings, s)
		case strings.HasSuffix(u.stem(), "@"):
			u.settings.Judge(draft.LeftOut, "a template needs an instance. Import %sNAME%s, which need not exist",
				u.stem(), u.kind())
		case u.kind() == ".service":
			t.translateService(u)
		}
	}
	for _, u := range t.units {
		switch target := triggers[u]; {
		case u.kind() == ".service":
		case u.section("Socket").Last("Accept").IsTrue():
			u.settings.Judge(draft.LeftOut, "the daemon starts no process for each connection. Keep this socket under "+
				"systemd")
		case target == nil || target.program == nil:
			u.settings.Judge(draft.LeftOut, "its service %s is no program. Put that unit beside it, or remove this one",
				u.triggered())
		case u.kind() == ".timer":
			addTimer(target.program, u)
		default:
			addSocket(target.program, u)
		}
	}
	for _, u := range t.units {
		t.addUnitDependencies(u)
		for _, s := range u.settings {
			if s.Result == draft.Unjudged && isUnitDefault(s) {
				s.Keep("the default")
			}
		}
		u.settings.JudgeRest(unitVerdicts)
	}
	return nil
}

// isUnitDefault reports whether a setting only restates a default. Other zeros and blanks can be limits.
func isUnitDefault(s *draft.Setting) bool {
	const switches = `Protect* Private* Restrict* LockPersonality MemoryDenyWriteExecute RemoveIPC NoNewPrivileges
		DynamicUser PermissionsStartOnly Persistent Accept RuntimeDirectoryPreserve RandomizedDelaySec`
	return s.Value == "" && s.Section != "" || s.IsFalse() && draft.Among(s.Name, switches) ||
		s.Name == "StandardInput" && s.Value == "null"
}

// triggered returns the name of the service that a timer or a socket starts.
func (u *unit) triggered() string {
	s := u.section("Timer", "Socket").Last("Unit", "Service")
	s.Keep("it names the program")
	return u.expand(s.Or(u.stem()+".service"), s)
}

// loadPartners completes the units: a service with the timer and the socket beside it, and these with their service.
// It returns the service of each timer and socket.
func (t *Units) loadPartners() (map[*unit]*unit, error) {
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
			if UnitOf(path) == "" || findUnitFile(path) == "" {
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
func (t *Units) findUnit(from *unit, name string) (found *unit) {
	for _, u := range t.units {
		if u.name == name && (found == nil || filepath.Dir(u.path) == filepath.Dir(from.path)) {
			found = u
		}
	}
	return found
}

// bootUnits are up before the daemon starts any program.
const bootUnits = "network.target basic.target sysinit.target local-fs.target syslog.target sockets.target"

func (t *Units) addUnitDependencies(u *unit) {
	all := u.section("Unit").Named("Requires", "Requisite", "BindsTo", "PartOf", "Wants", "After")
	for _, s := range all {
		s.Keep("it is up before the program starts")
		for _, name := range u.words(s) {
			switch other := t.findUnit(u, name); {
			case draft.Among(name, bootUnits) || other != nil &&
				(other.kind() != ".service" || other.stem() == u.stem()):
			case other == nil || other.program == nil || u.program == nil:
				s.LeaveOut("%s is not among the imported programs. Import it too, or name it in the unit of the "+
					"daemon", name)
			default:
				addUnitDependency(u.program, s, other.program)
			}
		}
	}
}

func addUnitDependency(p *draft.Program, s *draft.Setting, target *draft.Program) {
	known := slices.IndexFunc(p.Needs, func(d draft.Dependency) bool { return d.Target == target })
	key := "depends_on"
	switch s.Name {
	case "Wants":
		if target.Has("autostart") {
			s.LeaveOut("%s does not start with the daemon. Add depends_on if the program needs it", target.Name)
		}
		return
	case "After":
		if requires(p, target) {
			s.Keep("the dependency gives the order")
			return
		}
		if target.Has("autostart") {
			s.LeaveOut("depends_on would also start %s. Add it if the program needs that", target.Name)
			return
		}
		s.Differ(draft.AlsoStarts, target.Name)
	case "BindsTo":
		key = "restart_with"
	case "PartOf":
		key = "restart_with"
		s.Differ(draft.AlsoStarts, target.Name)
	default:
		if !target.OneShot {
			s.Differ("a stop of %s does not stop this program. For that, use restart_with", target.Name)
		}
	}
	if known >= 0 && key == "restart_with" {
		p.Needs[known].Key = key
	} else if known >= 0 {
		key = p.Needs[known].Key
	}
	p.Needs = append(p.Needs, draft.Dependency{Key: key, Target: target, From: s, Exited: target.OneShot})
}

// requires reports whether the unit of a program has a hard dependency on another.
func requires(p *draft.Program, target *draft.Program) bool {
	return slices.ContainsFunc(p.Settings.Named("Requires", "Requisite", "BindsTo", "PartOf"),
		func(s *draft.Setting) bool {
			return slices.Contains(strings.Fields(s.Value), target.Name+".service")
		})
}
