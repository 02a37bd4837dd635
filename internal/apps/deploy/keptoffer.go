package deploy

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/apps/deploy/peercall"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/cluster/node/peerconn"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/lib/transit"
	"github.com/supvisors/supvisors/internal/lib/wakeup"
)

// This file prevents the loss of a version when the node that has its only copy leaves the cluster.

// handOverTimeout is how long a leaving node waits for its peers' copies. The copying continues afterwards.
const handOverTimeout = 30 * time.Second

// keptOffer lists the versions of a subject that a leaving node has.
type keptOffer struct {
	Subject  rollout.Subject   `json:"subject"`
	Versions []rollout.Version `json:"versions"`
}

// keptReceipt is the response to a keptOffer. It names versions by number, and omits those that the node declines.
type keptReceipt struct {
	Stored []int `json:"stored,omitempty"`
	// Pending lists the versions that the node does not have yet, and Reason says why.
	Pending []int  `json:"pending,omitempty"`
	Reason  string `json:"reason,omitempty"`
}

// HandOverVersions implements api.Rollouts.
func (p *Part) HandOverVersions(ctx context.Context) error {
	now := p.snapshot()
	for _, r := range now.Rollouts {
		if p.subjectSkipReason(r.Subject) != "" {
			continue
		}
		offer := keptOffer{Subject: r.Subject, Versions: p.copier.storedVersions(r, now.Inventories[r.Subject])}
		if err := p.copier.handOver(ctx, offer); err != nil {
			return fmt.Errorf("it is not removed, because %w; repeat the command later, "+
				"or stop its daemon first to discard that version", err)
		}
	}
	return nil
}

// storedVersions returns the versions of a roll-out's subject whose content is on this node's disk.
func (k *keptCopier) storedVersions(r rollout.Rollout, h rollout.Inventory) (stored []rollout.Version) {
	for _, v := range h.Retained {
		isOfCluster := v.Number > 0 && v.Number <= r.MaxNumber && !h.IsDisplaced() && !r.HasDisplaced(v)
		if isOfCluster && k.driver.kinds[r.Subject.Kind()].hasKept(r.Subject.Name(), v) {
			stored = append(stored, v)
		}
	}
	for _, v := range r.Displaced {
		if len(k.driver.displacedStore(r.Subject).missingSums(v)) == 0 {
			stored = append(stored, v.Version())
		}
	}
	return stored
}

// handOver repeats an offer until it succeeds or handOverTimeout is over.
func (k *keptCopier) handOver(ctx context.Context, offer keptOffer) error {
	waiting, cancel := context.WithTimeout(ctx, handOverTimeout)
	defer cancel()
	for pause := firstRetry; ; pause = min(2*pause, lastRetry) {
		err := k.sendOffer(ctx, offer)
		if err == nil {
			return nil
		}
		select {
		case <-time.After(pause):
		case <-waiting.Done():
			return err
		}
	}
}

// sendOffer returns an error if no running peer has one of the versions, unless they all decline it.
func (k *keptCopier) sendOffer(ctx context.Context, offer keptOffer) error {
	ctx, cancel := transit.WithTimeout(ctx, peerTimeout)
	defer cancel()
	d := k.driver
	peers := slices.DeleteFunc(d.members(d.view()).up, func(node string) bool {
		return slices.Contains(d.snapshot().foreignNodes, node)
	})
	receipts, failures := peercall.CallAll(ctx, d.peerClient, peers, keptPath, k.receiveOffer, offer)
	for node, err := range failures {
		receipts[node] = keptReceipt{Pending: versionNumbers(offer.Versions), Reason: peerconn.WithoutNode(err).Error()}
	}
	for _, v := range offer.Versions {
		isStored, obstacle := false, ""
		for _, node := range slices.Sorted(maps.Keys(receipts)) {
			isStored = isStored || slices.Contains(receipts[node].Stored, v.Number)
			if slices.Contains(receipts[node].Pending, v.Number) {
				obstacle = node + ": " + base.OneLine(receipts[node].Reason)
			}
		}
		if !isStored && obstacle != "" {
			return fmt.Errorf("it has the only copy of %s (%s)", offer.Subject.Title(v), obstacle)
		}
	}
	return nil
}

func versionNumbers(versions []rollout.Version) (numbers []int) {
	for _, v := range versions {
		numbers = append(numbers, v.Number)
	}
	return numbers
}

// receiveOffer reports which of the offered versions this node has, and starts to copy those that it should have.
func (k *keptCopier) receiveOffer(_ context.Context, offer keptOffer) (receipt keptReceipt) {
	d, name := k.driver, offer.Subject.Name()
	if d.subjectSkipReason(offer.Subject) != "" {
		return receipt
	}
	now, content := d.snapshot(), d.kinds[offer.Subject.Kind()]
	r, h := rolloutFor(now.Rollouts, offer.Subject), now.Inventories[offer.Subject]
	selected := offer.Versions
	receipt.Reason = "it has not finished the latest roll-out"
	if r.IsSettled(h) {
		selected = nil
		ordinary := slices.Clone(offer.Versions)
		for _, v := range r.Displaced { // These do not count towards the keep option.
			selected = append(selected, v.Version())
			ordinary = slices.DeleteFunc(ordinary, v.Version().Is)
		}
		selected = append(selected, content.selectKept(name, h, ordinary)...)
		receipt.Reason = "it is still copying"
		if err, hasFailed := k.failures.Load(offer.Subject); hasFailed {
			receipt.Reason = fmt.Sprint(err)
		}
	}
	stored := k.storedVersions(r, h)
	for _, v := range offer.Versions {
		switch {
		case slices.ContainsFunc(stored, v.Is):
			receipt.Stored = append(receipt.Stored, v.Number)
		case slices.ContainsFunc(selected, v.Is):
			receipt.Pending = append(receipt.Pending, v.Number)
		}
	}
	if len(receipt.Pending) > 0 {
		wakeup.Send(k.wanted)
	}
	return receipt
}
