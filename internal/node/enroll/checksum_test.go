package enroll

import (
	"context"
	"testing"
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
