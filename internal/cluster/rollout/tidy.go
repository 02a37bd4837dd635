package rollout

// RequestTidy says that the disk has a version which the last Tidy could not yet remove.
func (c *Core) RequestTidy(subject Subject) {
	h, isHeld := c.holdings[subject]
	if !isHeld || h.Untidy {
		return
	}
	h.Untidy = true
	c.holdings[subject], c.out.Save = h, true
}
