package config

import "slices"

// layout names the members of a hashed value by their JSON names, and fixes their order.
//
// The layouts below are frozen: any edit changes the hashes. A new option needs no entry. A member that no layout
// lists is hashed after the listed ones, in the order of the names, and only if it differs from its default.
type layout struct {
	name string
	// members describes the fields of a struct, or the fields of each element of a list.
	members []layout

	// isOptional omits the member from the hashed JSON if it is empty.
	isOptional bool
	// isUnlisted marks a member that was added after the layouts were frozen.
	isUnlisted bool
	// section names a wrapper that writeCompact puts around adjacent members with the same section.
	section string
	// compactName, if not empty, replaces name in the output of writeCompact.
	compactName string
	// length is the number of array elements that are always hashed. Trailing zero elements beyond it are
	// omitted.
	length int
}

var groupMembers = slices.Concat(
	required("Name", "Kind", "Priority"),
	object("Specs", specMembers),
	object("Listener", required("Events", "BufferSize", "ResultHandler")),
	object("Socket", socketMembers),
	object("Pos", required("File", "Line")),
)

var specMembers = slices.Concat(
	required("Program", "Group", "Name", "Index", "Command", "Directory", "User", "UID", "Umask"),
	object("Limits", required("Resource", "Soft", "Hard")),
	required("Priority", "Autostart", "Autorestart", "StartSecs", "StartRetries", "ExitCodes", "StopSignal",
		"StopWaitSecs", "StopAsGroup", "KillAsGroup", "EndDaemon"),
	inSection("Care",
		object("Ready", required("Kind", "Target")),
		required("ReadyTimeout"),
		object("Alive", required("Kind", "Target")),
		required("AlivePeriod", "AliveTimeout", "AliveFailures", "AliveAction", "Watchdog"),
		object("Needs", required("Name", "Exited", "Along")),
		required("RestartDelay", "RestartDelayMax"),
		object("RestartLimit", required("Count", "Within")),
		required("RetryFatal"),
		[]layout{{name: "Hooks", length: 5}},
		required("HookTimeout"),
		object("EnvFiles", required("Path", "Optional")),
		object("Secrets", required("Name", "Path")),
		required("OnChange", "ChangeSig"),
		object("Sockets", socketMembers),
		optionalObject("Services", required("Name", "Port")),
		optionalObject("Addresses", []layout{
			{name: "ip", compactName: "IP"},
			{name: "bits", compactName: "Bits"},
			{name: "interface", compactName: "Interface", isOptional: true},
		}),
		optional("AllowExtraArgs"),
	),
	inSection("Resources",
		required("Nice", "OOMScoreAdj", "CPUs"),
		object("Cgroup", required("MemoryMax", "MemoryHigh", "CPUMax", "PidsMax")),
		required("MemoryRestart", "KillTree"),
	),
	inSection("Job", required("Schedule", "Timezone", "Overlap", "TimeLimit", "CatchUp")),
	optionalObject("Protection", required("Protect", "NoNewPrivileges", "PrivateTmp",
		"Capabilities", "Groups", "Writable", "Readable", "State", "Runtime")),
	required("RedirectStderr"),
	object("Stdout", logMembers),
	object("Stderr", logMembers),
	object("Environment", required("Name", "Value")),
	required("ServerURL", "AutoServerURL", "Listener", "FastCGI"),
)

var logMembers = slices.Concat(
	required("File", "Syslog"),
	optional("Auto"),
	required("Printed", "MaxBytes", "Backups", "CaptureBytes", "EventsEnabled"),
	optional("Copies", "Servers", "Format", "Compress", "RotateAt"),
	optionalObject("Owner", required("UID", "GID")),
	optional("Mode"),
)

var socketMembers = slices.Concat(
	optional("Name"),
	required("URL", "Network", "Address", "Mode", "UID", "GID", "Backlog"),
)

func required(names ...string) []layout {
	members := make([]layout, len(names))
	for i, name := range names {
		members[i].name = name
	}
	return members
}

func optional(names ...string) []layout {
	members := required(names...)
	for i := range members {
		members[i].isOptional = true
	}
	return members
}

func object(name string, members []layout) []layout {
	return []layout{{name: name, members: members}}
}

func optionalObject(name string, members []layout) []layout {
	return []layout{{name: name, members: members, isOptional: true}}
}

func inSection(section string, parts ...[]layout) []layout {
	members := slices.Concat(parts...)
	for i := range members {
		members[i].section = section
	}
	return members
}
