package enroll

// SetRemoved records that a user has removed a node from the cluster or has readmitted it, and notifies the
// peers.
func (k *Manager) SetRemoved(name string, isRemoved bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, key := range k.Shared().Find(name) {
		member := k.Shared().Nodes[key]
		if member.Removed == isRemoved {
			continue
		}
		member.Removed = isRemoved
		member.Change++
		k.store(k.Shared().With(key, member))
		k.announce()
	}
}
