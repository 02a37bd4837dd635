package lease

import (
	"reflect"
	"testing"
)

func TestEncode(t *testing.T) {
	for _, m := range []Message{
		{From: "n1", Group: 1 << 61, Raft: []byte("{")},
		{From: "n1", Group: 7, Hello: &Hello{Spare: 3, Voters: []string{"n1"}}},
	} {
		if got, err := Decode("n1", m.Encode()); !reflect.DeepEqual(got, m) || err != nil {
			t.Errorf("%+v: %+v, %v", m, got, err)
		}
	}
	if got, _ := Decode("n2", []byte(`{"from":"n1"}`)); got.From != "n2" {
		t.Errorf("a message of n2 passes as one of %s", got.From)
	}
}

func TestRestartsOfAPeerLeaveOneID(t *testing.T) {
	g := newGroup(1, 1, ledger{})
	g.recordSender(2, "n2")
	for id := range uint64(10) {
		g.recordSender(10+id, "n3")
	}
	if len(g.nicks) != 2 || g.nickOf(2) != "n2" || g.nickOf(19) != "n3" {
		t.Errorf("the senders are %v, want the latest IDs of n2 and n3", g.nicks)
	}
}

func TestRaftMessageHasBinaryEncoding(t *testing.T) {
	const want = "\x00\x00\x00\x00\x00\x00\x00\x00\x07raft"
	if got := (Message{From: "n1", Group: 7, Raft: []byte("raft")}).Encode(); string(got) != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
