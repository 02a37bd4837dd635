package ops

// Rotation is the result of ops.rotate_authority. The lists have the nicks of nodes.
type Rotation struct {
	// Authority is the fingerprint of the new authority, and Certificate is the new content of ca.crt.
	Authority   string `xmlrpc:"authority"`
	Certificate string `xmlrpc:"certificate"`
	// Renewed lists the nodes that get a new certificate, and Holders those that also get the authority's key.
	Renewed []string `xmlrpc:"renewed"`
	Holders []string `xmlrpc:"holders"`
	// Absent and Removed list the nodes that are left out.
	Absent  []string `xmlrpc:"absent"`
	Removed []string `xmlrpc:"removed"`
}
