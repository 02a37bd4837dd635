package appdir

import "testing"

func TestReplacedFolderRejoinsTheSharedOne(t *testing.T) {
	for _, tt := range []struct {
		name         string
		from, to     int
		before, want fileTree
	}{
		{name: "empty place", from: 1, to: 2, before: fileTree{}, want: fileTree{}},
		{
			name: "conflict", from: 1, to: 2,
			before: fileTree{"shared/up/b": "B", "releases/1/up/b": "other"},
			want:   fileTree{"shared/up/b": "B", "unshared/1/up/b": "other"},
		},
		{name: "rollback", from: 2, to: 1, before: fileTree{"shared/up/b": "B"}, want: fileTree{"shared/up/b": "B"}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			tt.before["releases/1/up/a"], tt.before["releases/2/up"] = "A", "->shared/up"
			dir := newTestData(t, tt.before).dir
			dir.Shared = []string{"up/"}
			a := Activation{
				Switch:        Switch{Dir: dir, From: Usage{Folder: FolderOf(tt.from), Shared: dir.Shared}, To: tt.to},
				ReusesVersion: tt.to < tt.from,
				WhileStopped:  runDirectly,
			}
			if err := a.Run(t.Context()); err != nil {
				t.Fatal(err)
			}
			tt.want["shared/up/a"], tt.want["releases/1/up"], tt.want["releases/2/up"] = "A", "->shared/up", "->shared/up"
			checkTree(t, dir, tt.want)
		})
	}
}
