package control

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// DescribeUnreached returns a sentence for each node that was lost while it ran a process that the words select. A stop
// does not reach such a node, and the cluster forgets the stop if the node returns with the process running.
func (all Locations) DescribeUnreached(words []string) (sentences []string) {
	byNode := map[string][]string{}
	for _, name := range all.Names(func(l Location) bool { return len(l.Unreached) > 0 }) {
		if !slices.ContainsFunc(words, func(word string) bool { return Selects(word, name) }) {
			continue
		}
		for _, node := range all[name].Unreached {
			byNode[node] = append(byNode[node], name)
		}
	}
	for _, node := range slices.Sorted(maps.Keys(byNode)) {
		sentences = append(sentences, fmt.Sprintf("the stop did not reach %s, which is lost and may still run %s; "+
			"if the node returns with a process running, stop that process again", node, strings.Join(byNode[node], ", ")))
	}
	return sentences
}

// warnOfUnreachedNodes warns of the lost nodes that a stop has missed. A stop on chosen nodes is not meant for other
// nodes. For "all", only the processes that were running on the server count. A lost node may have older copies of them.
func (o *operation) warnOfUnreachedNodes(ctx context.Context, words []string) {
	if o.isOnOneNode() {
		return
	}
	if slices.Contains(words, "all") {
		words = o.locations.Names(func(l Location) bool { return slices.Contains(l.Running, l.Node) })
	}
	locations := o.locations
	// The cluster may have declared a silent node lost while the command was waiting for it.
	if len(o.silentNodes) > 0 {
		if current, err := Locate(ctx, o.runner.Call); err == nil && len(current) > 0 {
			locations = current
		}
	}
	for _, sentence := range locations.DescribeUnreached(words) {
		o.warnf("%s", sentence)
	}
}
