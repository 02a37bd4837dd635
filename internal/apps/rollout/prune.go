package rollout

// RequestPrune schedules another Prune task, because the disk holds a version that the last one could not
// remove yet.
func (c *Core) RequestPrune(subject Subject) {
	inventory, isHeld := c.inventories[subject]
	if !isHeld || inventory.NeedsPrune {
		return
	}
	inventory.NeedsPrune = true
	c.setInventory(subject, inventory)
	c.out.Save = true
}
