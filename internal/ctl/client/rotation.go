package client

// ExpectAuthority makes the client accept the authority with the given fingerprint beside the current one.
func (c *Cluster) ExpectAuthority(fingerprint string) {
	c.learn(func() { c.known.Login.Trust = c.known.Login.Trust.WithSuccessor(fingerprint) })
}

// SettleAuthority makes the client drop the authorities that an expected one has replaced.
func (c *Cluster) SettleAuthority(fingerprint string) {
	c.learn(func() { c.known.Login.Trust = c.known.Login.Trust.SettledOn(fingerprint) })
}
