package survey

import "slices"

// A Command is a reason for a survey.
type Command int

// These are the values of Command. For Deploy and Rollback, the survey has only the files that the coming version
// would not get.
const (
	Deploy Command = iota
	// Rollback also stands for undeploy, and for a node that catches up. Each of these may have to end an outage.
	Rollback
	// Relocate is the part of a deploy that takes a program off the node.
	Relocate
	// Drain also stands for remove-node and rebalance.
	Drain
	// DataMove also applies when data is listed or copied. Those operations warn of the files that would refuse a move.
	DataMove
	DataSave
	Doctor
	// Auto is the search of sticky=auto. It refuses to let the app leave, by making it sticky.
	Auto
	// Failover is the search for the data that an app has left, or would leave, on a node that it no longer runs on.
	Failover
	// Replaced is the search in the folder of a version that a deploy has replaced, for the files that the version in
	// use lacks. It is too late for a refusal, so those files degrade the deploy instead.
	Replaced
	// Withdrawn is like Replaced, for the folder of a version whose deploy has failed.
	Withdrawn
)

// An Action is what a command does about a finding.
type Action int

// These are the values of Action.
const (
	Ignore Action = iota
	Warn
	Refuse
)

// A rule has one action for the files that are guarded, and one for the other written files.
type rule struct{ guarded, other Action }

var (
	refuse      = rule{guarded: Refuse, other: Warn}
	refuseOnly  = rule{guarded: Refuse}
	warn        = rule{guarded: Warn, other: Warn}
	warnGuarded = rule{guarded: Warn}
)

// table has the rule of each command for each place. A command ignores the places that it does not list.
var table = map[Command]map[Place]rule{
	Deploy:    {InVersion: refuse, InData: refuse, InHome: refuse, BehindLink: refuse},
	Rollback:  {InVersion: warn, InHome: warn},
	Relocate:  {InVersion: refuseOnly, InData: refuse, InHome: refuse, InPath: refuse, BehindLink: refuse},
	Drain:     {InVersion: refuse, InData: refuse, InHome: refuse, InPath: refuse, BehindLink: refuse},
	DataMove:  {InVersion: refuse, InHome: refuse, InPath: refuse, BehindLink: refuse},
	DataSave:  {InVersion: warn, InHome: warn, InPath: warn, BehindLink: warn},
	Doctor:    {InVersion: warnGuarded, InHome: warnGuarded, InPath: warnGuarded, BehindLink: warnGuarded},
	Auto:      {InData: refuseOnly, InHome: refuseOnly},
	Failover:  {InData: warn},
	Replaced:  {InVersion: refuseOnly},
	Withdrawn: {InVersion: refuseOnly},
}

// Examines reports whether any file in a place can matter to the command.
func (c Command) Examines(p Place) bool { return table[c][p] != rule{} }

// SwitchesVersion reports whether only the files that the coming version would not get matter to the command.
func (c Command) SwitchesVersion() bool { return c == Deploy || c == Rollback }

// Decide returns what a command does about a finding.
func (s Survey) Decide(c Command, f Finding) Action {
	leavesData := f.Place == InData && (c == Drain || c == Relocate)
	switch {
	case leavesData && s.IsNeverSticky && c == Drain && f.isDatabase():
		return Warn
	case !f.Kind.IsWritten(), leavesData && s.IsNeverSticky:
		return Ignore
	case s.isGuarded(c, f) && !s.IsForced:
		return table[c][f.Place].guarded
	}
	return table[c][f.Place].other
}

// isGuarded reports whether a written file can cause a refusal.
func (s Survey) isGuarded(c Command, f Finding) bool {
	switch {
	case c == Auto && !s.GuardsAllFiles:
		return f.IsSQLiteData()
	case s.GuardsAllFiles && f.Kind != ChangedUpload:
		return true
	case c == Drain && s.IsNeverSticky, f.Place == InData && s.HasOtherNodes: // The user has chosen to spread the app.
		return false
	case s.GuardsDeploys && (c == Deploy || c == Relocate || c == Replaced || c == Withdrawn):
		return true
	}
	return f.isDatabase()
}

// IsSQLiteData reports whether the finding is a written SQLite database in the app's data.
func (f Finding) IsSQLiteData() bool { return f.Kind == WrittenSQLite && f.Place == InData }

// IsData reports whether the finding is a database, or lies in the app's data.
func (f Finding) IsData() bool { return f.Place == InData || f.isDatabase() }

func (f Finding) isDatabase() bool { return f.Kind == WrittenSQLite || f.Kind == WrittenPostgres }

// Select returns the findings for which a command takes an action.
func (s Survey) Select(c Command, a Action) []Finding {
	return slices.DeleteFunc(slices.Clone(s.Findings), func(f Finding) bool { return s.Decide(c, f) != a })
}
