package systemd

import "github.com/supvisors/supvisors/internal/cli/importer/draft"

const onlyGrants = "the daemon can only allow paths, not deny them. " +
	"List those that the program needs in writable or readable"

// sandboxing lists systemd's sandboxing settings that have no equivalent in the daemon.
const sandboxing = `Protect* Private* Restrict* SystemCall* LockPersonality MemoryDenyWriteExecute RemoveIPC
	KeyringMode ProcSubset DevicePolicy DeviceAllow SecureBits Root* BindPaths BindReadOnlyPaths Mount*
	TemporaryFileSystem ExecPaths NoExecPaths AppArmorProfile SELinuxContext SmackProcessLabel NetworkNamespacePath`

var unitVerdicts = []draft.Verdict{
	{Names: "Description Documentation", Result: draft.Same, Text: "it describes the unit and changes nothing"},
	{
		Names:  "WantedBy RequiredBy UpheldBy",
		Result: draft.Same,
		Text:   "the program starts with the daemon or by its schedule",
	},
	{Names: "DefaultDependencies IgnoreOnIsolate", Result: draft.Same, Text: "programs take no part in the boot order"},
	{Names: "PassEnvironment", Result: draft.Same, Text: "the program gets all variables of the daemon"},
	{
		Names:  "UnsetEnvironment",
		Result: draft.LeftOut,
		Text:   "the program gets all variables of the daemon. Put env -u NAME before the command",
	},
	{
		Names:  "RuntimeDirectoryPreserve",
		Result: draft.LeftOut,
		Text:   "the daemon removes the folder after each run. Use state_directory to keep it",
	},
	{Names: "NotifyAccess", Result: draft.Same, Text: "every process of the program can send sd_notify messages"},
	{Names: "SyslogIdentifier", Result: draft.Same, Text: "the log has the name of the program"},
	{
		Names:  "Alias Also DefaultInstance",
		Result: draft.LeftOut,
		Text: "a program cannot have aliases. Use its own name, and also import any other units that " +
			"this setting names",
	},
	{
		Names:  "ExecReload ReloadSignal",
		Result: draft.LeftOut,
		Text:   "the daemon has no reload command. Use supervisorctl signal HUP, or a restart",
	},
	{
		Names:  "PIDFile GuessMainPID",
		Result: draft.LeftOut,
		Text:   "the daemon knows the pid of its child. Keep the program in the foreground",
	},
	{Names: "Before", Result: draft.LeftOut, Text: "the program that starts later defines the order. " +
		"Add depends_on to that program"},
	{
		Names:  "Conflicts",
		Result: draft.LeftOut,
		Text:   "the daemon cannot prevent two programs from running at the same time. Give one of them autostart=false",
	},
	{
		Names:  "OnFailure OnSuccess FailureAction SuccessAction StartLimitAction",
		Result: draft.LeftOut,
		Text:   "use post_stop, or a [notify:x] section",
	},
	{
		Names:  "Condition* Assert* RequiresMountsFor",
		Result: draft.LeftOut,
		Text:   "the program starts without this check. Write it as pre_start",
	},
	{
		Names:  "LoadCredential* SetCredential* ImportCredential",
		Result: draft.LeftOut,
		Text:   "the daemon does not support systemd credentials. Use secret_env",
	},
	{
		Names:  "LogsDirectory CacheDirectory ConfigurationDirectory",
		Result: draft.LeftOut,
		Text:   "the daemon does not create this folder. Create it",
	},
	{
		Names:  "StateDirectoryMode RuntimeDirectoryMode",
		Result: draft.LeftOut,
		Text:   "the daemon chooses the mode. Call chmod in pre_start",
	},
	{Names: "ProtectHome ReadOnly* Inaccessible*", Result: draft.LeftOut, Text: onlyGrants},
	{
		Names:  "IPAddress* SocketBind*",
		Result: draft.LeftOut,
		Text:   "the daemon does not filter the network. Use a firewall rule for the user",
	},
	{
		Names:  sandboxing,
		Result: draft.LeftOut,
		Text: "the daemon has no such protection. Set it in the unit of the daemon, for all programs, " +
			"or keep this program under systemd",
	},
	{
		Names:  "Limit*",
		Result: draft.LeftOut,
		Text:   "the daemon does not set this limit. Put prlimit before the command",
	},
	{
		Names:  "IOScheduling* CPUScheduling*",
		Result: draft.LeftOut,
		Text:   "the daemon sets only nice. Put ionice or chrt before the command",
	},
	{
		Names:  "CPU* IO* BlockIO* Memory* Startup* Allowed* Slice",
		Result: draft.LeftOut,
		Text:   "the daemon has no such limit. Use cpu_max, memory_max or nice, or set it in the unit of the daemon",
	},
	{Names: "RandomizedDelaySec FixedRandomDelay", Result: draft.LeftOut, Text: draft.NoRandomDelay},
	{Names: "AccuracySec", Result: draft.Same, Text: "the job starts on time"},
	{
		Names:  "Listen*",
		Result: draft.LeftOut,
		Text:   "the daemon passes only TCP and Unix stream sockets. Let the program open this one",
	},
}

// isUnitDefault reports whether a setting only restates systemd's default. In other settings, a zero or empty
// value can be a real limit.
func isUnitDefault(s *draft.Setting) bool {
	const switches = `Protect* Private* Restrict* LockPersonality MemoryDenyWriteExecute RemoveIPC NoNewPrivileges
		DynamicUser PermissionsStartOnly Persistent Accept RuntimeDirectoryPreserve RandomizedDelaySec`
	return s.Value == "" && s.Section != "" || s.IsFalse() && draft.Among(s.Name, switches) ||
		s.Name == "StandardInput" && s.Value == "null"
}
