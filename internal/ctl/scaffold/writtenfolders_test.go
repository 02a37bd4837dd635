package scaffold

import "testing"

func TestFoldersWithIgnoredContentsAreShared(t *testing.T) {
	checkProjects(t, map[string]projectTest{
		"placeholder": {
			uploaded: files{"index.php": "", ".gitignore": "content/*\n!content/.keep", "content/.keep": ""},
			says:     "only the first deploy fills them: content/",
			shared:   []string{"content/"},
		},
		"nested rules": {
			uploaded: files{"index.php": "", "data/index.html": "", "data/users/.gitignore": "*/", "data/terms.example.html": ""},
			shared:   []string{"data/"},
		},
		"settings with defaults, plugins and fixtures": {
			uploaded: files{
				"index.php": "", "conf/defaults.php": "", "lib/plugins/.keep": "", "engine/a.php": "", "cache/.keep": "",
				".gitignore": "/conf/*\n/lib/plugins/*\n/engine/*\n/cache/*\n!defaults.php\n!a.php\n!.keep",
			},
			local: files{"lib/auth/_test/a.sqlite3": ""},
		},
		"uploads among assets": {
			uploaded: files{
				"package.json": "{}", "server.js": "", "public/a.css": "", "public/photos/.keep": "", "config/a.yml": "",
				"app/assets/builds/.keep": "", ".gitignore": "public/photos/*\nconfig/*\napp/assets/builds/*\n!.keep\n!a.yml",
			},
			shared: []string{"public/photos/"},
		},
		"ignored folder for uploads": {
			uploaded: files{
				"package.json": "{}", "server.js": "", "static/a.css": "", "tmp/.keep": "",
				".gitignore": "static/uploads/\ntmp/uploads/\nmissing/uploads/",
			},
			shared: []string{"static/uploads/"},
		},
		"code beside data": {
			uploaded: files{
				"index.php": "", "data/towns.json": "", "data/pages/wiki/start.txt": "", "views/uploads/new.erb": "",
				"site/uploads/.keep": "", ".gitignore": "data/pages/*\n!wiki/",
			},
			shared: []string{"data/pages/", "site/uploads/"},
		},
		"comment after MEDIA_ROOT": {
			uploaded: files{
				"manage.py": managePy, "site1/wsgi.py": "", "requirements.txt": "Django",
				"site1/settings.py": "MEDIA_ROOT = BASE_DIR / 'media'  # uploads",
			},
			shared: []string{"media/"},
		},
		"nothing found in PHP": {uploaded: files{"index.php": ""}, says: "prints the line to add"},
	})
}

func TestBaseOnAnotherSiteMustBeRemoved(t *testing.T) {
	checkProjects(t, map[string]projectTest{"Vite": {
		uploaded: files{
			"package.json":   `{"scripts": {"build": "vite build"}, "devDependencies": {"vite": "6"}}`,
			"vite.config.js": `export default {base: "https://a.example.org/shop/"}`, "index.html": "",
		},
		says: "Remove the setting base",
	}})
}
