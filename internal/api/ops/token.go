package ops

// TokenInfo describes a token in the result of ops.token_list. Fields that do not apply are empty.
type TokenInfo struct {
	Name     string `xmlrpc:"name"`
	Role     string `xmlrpc:"role"`
	Programs string `xmlrpc:"programs"`
	Expires  string `xmlrpc:"expires"`
	Created  string `xmlrpc:"created"`
	By       string `xmlrpc:"by"`
	// Node is the node on which the token was created.
	Node string `xmlrpc:"node"`
	// Unmatched has the patterns of Programs that match no process.
	Unmatched string `xmlrpc:"unmatched"`
	// Uses is the number of hosts that a join token still admits.
	Uses int `xmlrpc:"uses"`
}
