package enroll

// This file has what only release 0.7 needs. The next release deletes it.

// release07Apps is the part of StoredApps without which release 0.7 takes a newcomer for one of release 0.1 or 0.2. It
// would then break the connection, and not ask for the versions of the apps. Join sets it.
type release07Apps struct {
	CanSendVersions bool `json:"can_send_versions,omitempty"`
}

// latestPossibleVersion stands in for the version, which release 0.7 does not send. The requests of 0.3 to 0.6 look the
// same as its own, so the cluster refuses such a host only when its daemon arrives.
func (a release07Apps) latestPossibleVersion() string {
	if a.CanSendVersions {
		return "0.7"
	}
	return "0.2"
}
