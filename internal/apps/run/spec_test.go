package run

import (
	"reflect"
	"testing"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process"
)

func TestCommandWithoutProgram(t *testing.T) {
	app := config.App{Release: config.Release{Name: "shop", UID: 33}, Folder: "/srv/shop/releases/1"}
	plain := &process.Spec{UID: 33}
	ofRoot := &process.Spec{UID: 0}
	limited := &process.Spec{UID: 33, Resources: process.Resources{Cgroup: process.Cgroup{PidsMax: 10}}}
	protected := &process.Spec{UID: 33, Directory: app.Folder, Protection: process.Protection{Protect: true}}
	inSubfolder := &process.Spec{UID: 33, Directory: app.Folder + "/tmp", Protection: protected.Protection}
	for _, tt := range []struct {
		name     string
		programs []*process.Spec
		isAdmin  bool
		want     *process.Spec // nil means a refusal.
	}{
		{name: "one program is unrestricted", programs: []*process.Spec{limited, plain}, want: plain},
		{name: "same protection", programs: []*process.Spec{protected, protected}, want: protected},
		{name: "another user does not count", programs: []*process.Spec{ofRoot, limited}, want: limited},
		{name: "only another user", programs: []*process.Spec{ofRoot}},
		{name: "the app's folder is not writable", programs: []*process.Spec{inSubfolder}},
		{name: "different restrictions", programs: []*process.Spec{limited, protected}},
		{name: "admin", programs: []*process.Spec{limited, protected}, isAdmin: true, want: plain},
	} {
		t.Run(tt.name, func(t *testing.T) {
			var templates []*config.ReplicaTemplate
			for _, spec := range tt.programs {
				templates = append(templates, &config.ReplicaTemplate{First: spec})
			}
			got, err := buildAppSpec(app, templates, tt.isAdmin)
			if (err != nil) != (tt.want == nil) {
				t.Fatalf("error %v, want a refusal: %t", err, tt.want == nil)
			}
			if err != nil {
				return
			}
			if got.UID != app.UID || got.Cgroup != tt.want.Cgroup || !reflect.DeepEqual(got.Protection, tt.want.Protection) {
				t.Errorf("got user %d, %+v and %+v", got.UID, got.Cgroup, got.Protection)
			}
		})
	}
}
