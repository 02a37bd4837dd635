package api

// AppPlan describes what the deploy of an archive would change. It is the response to PUT /ops/apps/NAME?plan=true.
// A version that the nodes refuse gets a fault instead, as in a deploy.
type AppPlan struct {
	Name string `xmlrpc:"name"`
	// Version is the number of the version in use, or 0 if the app is new.
	Version int `xmlrpc:"version"`
	// HasChanges is true if the deploy would change anything.
	HasChanges bool `xmlrpc:"changes"`
	// HasNewCode is true if files other than supvisors.conf differ. File times and the archive's format do not count.
	HasNewCode bool `xmlrpc:"code"`
	// Nodes lists the changes of the configuration on each node that takes part.
	Nodes []NodePlan `xmlrpc:"nodes"`
	// Replicas has a line for each count that changes.
	Replicas []string `xmlrpc:"replicas"`
	Warnings []string `xmlrpc:"warnings"`
}
