#!/bin/bash
# The start script of a static site runs its generator's development server. init does not choose that, and says why.
. "$(dirname "$0")/../lib.bash"
mkdir "$d/site"
for start in 'npx @11ty/eleventy --serve --quiet' 'react-scripts start' 'astro dev' 'ng serve' vite; do
	rm -f "$d/site/supvisors.conf"
	printf '{"scripts": {"build": "true", "start": "%s"}}\n' "$start" >"$d/site/package.json"
	said=$("$SUPERVISORCTL" init "$d/site" --domain site.example.test 2>&1) || wrong "init fails for $start: $said"
	! grep -q '^command=npm' "$d/site/supvisors.conf" || wrong "init makes $start the production server"
	grep -q 'development server' <<<"$said" || wrong "init does not say why it leaves out $start: $said"
done
right "no development server is chosen"
