package enroll

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

func TestStateTravelsOnlyIfItDiffers(t *testing.T) {
	one := founder(t)
	two := one.add("two")
	mustSucceed(t, one.Sync(t.Context(), two.address))
	before := two.Checksum()
	three := one.add("three")
	one.present["two:1"] = true
	one.FetchChecksum = func(context.Context, string) (string, error) { return two.Checksum(), nil }

	one.SyncNode(t.Context(), "two:1")
	if _, isListed := two.Shared().Nodes[three.Node.Key()]; !isListed || two.Checksum() == before {
		t.Fatal("a peer with another checksum did not get the new member")
	}
	two.ln.Close() // An exchange would now fail.
	mustSucceed(t, one.syncIfDifferent(t.Context(), two.self()))
}

func TestLargeClusterWaitsForChecksumOfBusyPeer(t *testing.T) {
	one := founder(t)
	one.mergeShared(one.withMembers(one.Shared(), largeCluster))
	one.FetchChecksum = func(ctx context.Context, _ string) (string, error) {
		time.Sleep(2 * compareTimeout)
		return one.Checksum(), ctx.Err()
	}
	synctest.Test(t, func(t *testing.T) {
		if !one.agreesWith(t.Context(), "n0") {
			t.Error("a late checksum did not count, so the whole list would be sent")
		}
	})
}
