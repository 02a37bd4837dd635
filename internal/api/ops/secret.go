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
	// IsDeployed is false if the cluster has no app of that name yet.
	IsDeployed bool `xmlrpc:"deployed"`
	// Covered lists the names that the nodes serve with a new SUPVISORS_CERTIFICATE.
	Covered []string `xmlrpc:"covered,omitempty"`
}

// SecretImport is the result of ops.secret_import.
type SecretImport struct {
	IsDeployed bool     `xmlrpc:"deployed"`
	Names      []string `xmlrpc:"names"`
	Warnings   []string `xmlrpc:"warnings,omitempty"`
}
