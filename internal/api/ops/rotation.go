package ops

// Rotation is the result of ops.rotate_authority.
type Rotation struct {
	// Authority is the fingerprint of the new authority, and Certificate is the new content of ca.crt.
	Authority   string `xmlrpc:"authority"`
	Certificate string `xmlrpc:"certificate"`
	// Renewed has the nicks of the nodes that get a new certificate, and Holders of those that also get the CA key.
	Renewed []string `xmlrpc:"renewed"`
	Holders []string `xmlrpc:"holders"`
	// Absent and Removed list the nodes that are left out.
	Absent  []string `xmlrpc:"absent"`
	Removed []string `xmlrpc:"removed"`
	// OrderedDomains lists the names whose ordered certificates the cluster replaces and revokes in the background.
	// OwnDomains lists those whose certificates the user must replace.
	OrderedDomains []string `xmlrpc:"ordered_domains,omitempty"`
	OwnDomains     []string `xmlrpc:"own_domains,omitempty"`
}
