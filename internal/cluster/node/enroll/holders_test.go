package enroll

import (
	"errors"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/cluster/node/certs"
)

func (h *host) syncWith(others ...*host) {
	h.t.Helper()
	for _, other := range others {
		mustSucceed(h.t, h.Sync(h.t.Context(), other.address))
	}
}

// copyKeyTo copies the CA key as a user would.
func (h *host) copyKeyTo(other *host) {
	h.t.Helper()
	key, err := os.ReadFile(h.dir.Path(certs.AuthorityKey))
	mustSucceed(h.t, err)
	mustSucceed(h.t, other.dir.Write(certs.AuthorityKey, key))
	other.publishHolding()
}

func (h *host) wantHolders(want ...string) {
	h.t.Helper()
	if got := certs.Nicks(h.Shared().Holders()); !slices.Equal(got, want) {
		h.t.Errorf("%s lists the holders %q, want %q", h.Node.Nick(), got, want)
	}
}

// revokeUnnoticed revokes other without notifying any node.
func (h *host) revokeUnnoticed(other *host) {
	h.mergeShared(certs.Shared{}.Revoke(other.Node.Key(), other.self()))
}

func TestHoldersFollowTheKeyFile(t *testing.T) {
	one := founder(t)
	two := one.add("two")
	one.copyKeyTo(two)
	one.syncWith(two)
	one.wantHolders("one", "two")
	mustSucceed(t, os.Remove(one.dir.Path(certs.AuthorityKey)))
	one.publishHolding()
	one.syncWith(two)
	two.wantHolders("two")
}

func TestHandOverSkipsUnfitMembers(t *testing.T) {
	one := founder(t)
	absent, broken := one.add("absent"), one.add("broken")
	one.copyKeyTo(absent)
	one.syncWith(absent)
	absent.ln.Close()
	mustSucceed(t, os.Mkdir(broken.dir.Path(certs.AuthorityKey), 0o700))
	if err := one.HandOverAuthority(t.Context(), "one:1"); err == nil || !strings.Contains(err.Error(), "broken (") {
		t.Fatalf("got %v, want a refusal that names the members", err)
	}
	fit := one.add("fit")
	mustSucceed(t, one.HandOverAuthority(t.Context(), "one:1"))
	one.wantHolders("absent", "fit", "one")
	fit.add("next")
}

func TestRemovedHolderGivesUpTheKey(t *testing.T) {
	one := founder(t)
	two := one.add("two")
	two.SetRemoved(t.Context(), "one", true)
	two.wantHolders()
	one.syncWith(two)
	if _, err := one.admit(new(http.Request), joinRequest{}, joinBody{}); !errors.Is(err, errRemovedSigner) {
		t.Errorf("a join at the removed node: got %v, want %v", err, errRemovedSigner)
	}
	mustSucceed(t, one.ReleaseAuthority(t.Context()))
	two.wantHolders("two")
	if one.hasAuthorityKey() {
		t.Error("the removed node still has the key")
	}
}

func TestHoldersThatLeaveTogetherKeepTheKey(t *testing.T) {
	one := founder(t)
	two := one.add("two")
	one.copyKeyTo(two)
	one.syncWith(two)
	one.SetRemoved(t.Context(), "one", true)
	two.SetRemoved(t.Context(), "two", true)
	if err := one.ReleaseAuthority(t.Context()); err == nil || !one.hasAuthorityKey() {
		t.Errorf("the node has relied on a removed holder: %v", err)
	}
}

func TestForeignKeyIsNotStored(t *testing.T) {
	one := founder(t)
	two := one.add("two")
	key, err := certs.NewKey()
	mustSucceed(t, err)
	answer := two.askMember(t.Context(), one.Node.Key(), holderRequest{Key: string(key)})
	if answer.err == nil || !one.hasAuthorityKey() {
		t.Errorf("another key has replaced the CA key: %+v", answer)
	}
}

func TestRevokedHolderEnrollsNobody(t *testing.T) {
	one := founder(t)
	two, unaware := one.add("two"), one.add("unaware")
	one.syncWith(two)
	two.revokeUnnoticed(one)
	// The stolen host must not reach the members, from which it would learn of its revocation.
	mustSucceed(t, one.update(func(s certs.Shared) (certs.Shared, error) {
		s.Nodes = map[string]certs.Member{one.Node.Key(): one.self()}
		return s, nil
	}))
	late := one.add("late")
	if err := late.Sync(t.Context(), two.address); err == nil {
		t.Error("a member has served the late host")
	}
	if err := two.Sync(t.Context(), late.address); !errors.Is(err, certs.ErrUnlisted) {
		t.Errorf("a call to the late host: got %v, want %v", err, certs.ErrUnlisted)
	}
	unaware.syncWith(late, two)
	for _, h := range []*host{two, unaware} {
		if err := h.Sync(t.Context(), late.address); !errors.Is(err, certs.ErrPeerRevoked) {
			t.Errorf("after a member has relayed the late host: got %v, want %v", err, certs.ErrPeerRevoked)
		}
	}
}

func TestAbsentMemberAcceptsEndorsedHosts(t *testing.T) {
	one := founder(t)
	two, absent := one.add("two"), one.add("absent")
	one.copyKeyTo(two)
	one.syncWith(two)
	two.revokeUnnoticed(one)
	two.syncWith(absent)
	three := two.add("three")
	two.copyKeyTo(three)
	four := three.add("four")

	borrowed := map[string]certs.Endorsement{"other": four.Shared().Endorsements[three.Node.Key()]}
	if absent.Shared().IsEndorsed("other", borrowed) {
		t.Error("an endorsement is valid for another key")
	}
	four.syncWith(absent)
	absent.syncWith(four, three)
}

func TestExpiredMemberFindsNewHolder(t *testing.T) {
	one := founder(t)
	two, absent := one.add("two"), one.add("absent")
	authority, err := certs.OpenAuthority(string(one.dir))
	mustSucceed(t, err)
	request, err := absent.Node.RenewalRequest()
	mustSucceed(t, err)
	expired, err := authority.Sign(request, time.Nanosecond)
	mustSucceed(t, err)
	mustSucceed(t, absent.Node.Use(expired))

	holder := one.add("holder")
	one.copyKeyTo(holder)
	holder.revokeUnnoticed(one)
	holder.syncWith(two)
	mustSucceed(t, absent.BeforeGossip(t.Context(), two.address))
}

func TestMembersAgreeThatRevokedNodeWasHolder(t *testing.T) {
	hosts := threeMembers(t)
	one, two, stolen := hosts[0], hosts[1], hosts[2]
	two.revokeUnnoticed(stolen)
	one.copyKeyTo(stolen)
	one.syncWith(stolen, two, two)
	for _, h := range []*host{one, two} {
		if !h.Shared().IsUnlisted("unknown") {
			t.Errorf("%s accepts keys that the revoked holder signs", h.Node.Nick())
		}
	}
}

func TestHandOverIsSkippedIfNotNeeded(t *testing.T) {
	for name, prepare := range map[string]func(one *host) (leaving *host){
		"the last node":          func(one *host) *host { return one },
		"a node without the key": func(one *host) *host { defer one.ln.Close(); return one.add("two") },
	} {
		leaving := prepare(founder(t))
		if err := leaving.HandOverAuthority(t.Context(), leaving.self().Identifier); err != nil {
			t.Errorf("%s: got %v, want that it may leave", name, err)
		}
	}
}

func TestMemberKeepsTheKey(t *testing.T) {
	one := founder(t)
	two := one.add("two")
	mustSucceed(t, one.ReleaseAuthority(t.Context()))
	if !one.hasAuthorityKey() || two.hasAuthorityKey() {
		t.Error("the key has moved, want that only a removed node gives it up")
	}
}

func TestRemovedNodeReleasesNoKeyThatItCannotHandOver(t *testing.T) {
	for name, prepare := range map[string]func(one, two *host) (removed *host){
		"it never had the key": func(_, two *host) *host { return two },
		"the members refuse it": func(one, _ *host) *host {
			one.revokeUnnoticed(one)
			return one
		},
	} {
		one := founder(t)
		two := one.add("two")
		one.ln.Close()
		removed := prepare(one, two)
		removed.SetRemoved(t.Context(), removed.Node.Nick(), true)
		if err := removed.ReleaseAuthority(t.Context()); err != nil || !one.hasAuthorityKey() || two.hasAuthorityKey() {
			t.Errorf("%s: got %v, want that the key stays where it is", name, err)
		}
	}
}

// A revoked holder's hosts are shut out unless they are listed, so Revoke must first ask the other members for them.
func TestRevokingHolderKeepsHostsThatItEnrolledEarlier(t *testing.T) {
	hosts := threeMembers(t)
	one, two, three := hosts[0], hosts[1], hosts[2]
	one.present["three:1"] = true
	four := one.add("four") // Only three learns of four.
	one.ln.Close()
	mustSucceed(t, two.Revoke(t.Context(), "one", map[string]bool{"three:1": true}))
	for _, h := range []*host{two, three} {
		if h.Node.Revoked(four.Node.Key()) {
			t.Errorf("%s has revoked four, want that it stays a member", h.Node.Nick())
		}
	}
}

func TestUnlistedHostIsToldWhyItIsRefused(t *testing.T) {
	one := founder(t)
	two, late := one.add("two"), one.add("late")
	two.revokeUnnoticed(one)
	_, err := post(t.Context(), late.Node.Client(), two.address, Path, message{})
	expectRefusal(t, err, certs.ErrUnlisted.Error())
}
