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
