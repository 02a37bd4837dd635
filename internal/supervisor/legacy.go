package supervisor

// legacyJobs has the member of Jobs that only release 0.7 has stored. That release warned of the stops in it. They are
// also in Jobs.Jobs or in the cluster's state, and last until a user ends them.
type legacyJobs struct {
	StopsOfAll map[string]legacyStopOfAll `json:"stops_of_all,omitempty"`
}

type legacyStopOfAll struct {
	IsFromEarlierDaemon bool `json:"outlived_daemon,omitempty"`
}
