package ops

// Revocation is the result of ops.token_revoke with the option report.
type Revocation struct {
	// JoinTokens has the names of the join tokens that were revoked.
	JoinTokens []string `xmlrpc:"join_tokens"`
	// Warnings name the descendants of the credential that stay valid.
	Warnings []string `xmlrpc:"warnings"`
}
