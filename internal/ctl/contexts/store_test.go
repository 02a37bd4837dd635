package contexts

import (
	"testing"

	"github.com/supvisors/supvisors/internal/access/login"
)

func TestUpdateDoesNotUndoLoginOrLogout(t *testing.T) {
	s := Store{dir: t.TempDir()}
	old := Context{Login: login.Login{Nodes: []login.Node{{Name: "n1", Address: "n1:9001"}}, Token: "old"}}
	if err := s.Update("prod", old); err == nil {
		t.Error("Update has created a context")
	}
	renewed := old
	renewed.Login.Token = "new"
	if err := s.Save("prod", renewed); err != nil {
		t.Fatal(err)
	}
	if err := s.Update("prod", old); err != nil {
		t.Fatal(err)
	}
	if got, err := s.Load("prod"); err != nil || got.Login.Token != "new" {
		t.Errorf("got %+v, %v", got, err)
	}
}

func TestNamesStayInTheFolder(t *testing.T) {
	for _, name := range []string{"", "..", "../x", "a/b", `a\b`, ".hidden", "svc_abc"} {
		if CheckName(name) == nil {
			t.Errorf("%q is accepted", name)
		}
	}
}
