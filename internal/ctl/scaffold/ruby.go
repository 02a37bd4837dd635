package scaffold

import "github.com/supvisors/supvisors/internal/lib/shellword"

// installGems uses the host's gems if they suffice. Otherwise it installs into the app's home, which the app's user
// can write, and which outlives versions.
func installGems(d *draft) {
	d.requireTools("ruby", "bundle", "a C compiler and Ruby's headers for native gems")
	d.exclude("/.bundle/", "/vendor/bundle/")
	d.prepare = append(d.prepare, "bundle config set --local without development:test",
		`(bundle check || (bundle config set --local path "$HOME/.bundle/gems" && bundle install))`)
}

// usesGem reports whether the project depends on a gem whose name matches a regular expression.
func usesGem(p *project, name string) bool {
	return p.mentions(`^\s*gem[ (]+["'](`+name+`)["']`, "Gemfile") || p.mentions(`^    (`+name+`) \(`, "Gemfile.lock")
}

func configureRuby(d *draft) {
	p := d.project
	row, server := "rackup", "rackup --env production --host 127.0.0.1 --port $PORT"
	if usesGem(p, "puma") || p.has("config/puma.rb") {
		row, server = "Puma", "puma --environment production --bind tcp://127.0.0.1:$PORT"
	}
	if p.has("Gemfile") {
		server = "bundle exec " + server
	}
	d.requireTools("ruby")
	d.requireExecutableOf(server)
	if d.proposeProgram(webProgram, server) {
		d.useRow(row)
	}
	buildAssets(d)
	if p.has("bin/rails") || usesGem(p, "rails|railties") {
		configureRails(d)
	}
}

func configureRails(d *draft) {
	p := d.project
	d.report.Sources = append(d.report.Sources, "Rails")
	d.useRow("Rails")
	if web := indexOf(d.procfile, webProgram); web >= 0 {
		// Rails refuses to start while its pid file names a running process. On Heroku, each replica has its own disk.
		// Here the replicas share a disk, so the pid file is named after the replica's port. An existing file with that
		// name is stale, and is removed because its pid may belong to another process after a reboot.
		d.procfile[web].setup = `export PIDFILE=tmp/pids/$PORT.pid; rm -f "$PIDFILE"; `
	}
	d.environment = append(d.environment,
		`RAILS_ENV="production"`, `RAILS_LOG_TO_STDOUT="1"`, `RAILS_SERVE_STATIC_FILES="1"`)
	d.exclude("/config/**/*.key", "/log/*", "/tmp/*", "/storage/*")
	d.share("storage/")
	d.prepare = append(d.prepare, "mkdir -p tmp/pids")
	if p.isFolder("app/assets") && usesGem(p, "propshaft|sprockets-rails|sass-rails") {
		d.prepare = append(d.prepare, "bundle exec rails assets:precompile")
		d.useRow("Rails' asset pipeline")
	}
	if p.has("config/database.yml") && !p.mentions(`^#\s*require .active_record`, "config/application.rb") {
		d.proposeMigration("bundle exec rails db:prepare")
	}
	if usesGem(p, "sidekiq") && d.proposeProgram("worker", "bundle exec sidekiq") {
		d.useRow("Sidekiq")
	} else if usesGem(p, "solid_queue") && p.has("bin/jobs") && d.proposeProgram("worker", "bundle exec ruby bin/jobs") {
		d.useRow("Solid Queue")
	}
	if key := p.find("config/credentials/production.key", "config/master.key"); key != "" {
		d.addTask("Store Rails' key, which is not uploaded: supervisorctl secret set %s RAILS_MASTER_KEY <%s",
			d.report.App, shellword.Quote(p.pathOf(key)))
	} else {
		d.addTask("Set RAILS_MASTER_KEY or SECRET_KEY_BASE as a secret.")
	}
}
