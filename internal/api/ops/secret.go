package ops

// SecretInfo is an element of the result of ops.secret_list.
type SecretInfo struct {
	Name string `xmlrpc:"name"`
	// Changed is the time of the last change in the format of RFC 3339, and By is its user.
	Changed string `xmlrpc:"changed"`
	By      string `xmlrpc:"by"`
}

// SecretChange is the result of ops.secret_set and ops.secret_remove.
type SecretChange struct {
	// IsDeployed is false if the cluster has neither an app nor a set's group of that name yet.
	IsDeployed bool `xmlrpc:"deployed"`
	// Covered lists the names that the nodes serve with a new SUPVISORS_CERTIFICATE.
	Covered  []string `xmlrpc:"covered,omitempty"`
	Warnings []string `xmlrpc:"warnings,omitempty"`
}

// SecretImport is the result of ops.secret_import.
type SecretImport struct {
	IsDeployed bool     `xmlrpc:"deployed"`
	Names      []string `xmlrpc:"names"`
	Warnings   []string `xmlrpc:"warnings,omitempty"`
	// IsInSet is true if a set defines a group of that name. HasReplicas is true if that group has replicas.
	IsInSet     bool `xmlrpc:"in_set,omitempty"`
	HasReplicas bool `xmlrpc:"has_replicas,omitempty"`
}
