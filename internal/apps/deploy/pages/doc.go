// Package pages judges a replica by its front page. This package collects the responses, and [rollout.PageComparison]
// and [rollout.SiteEvidence] give the verdicts.
//
// Start reading at [Judge], which a node uses at these moments:
//
//   - When any replica starts, [Judge.JudgeStart] keeps visitors away until its page is good. It compares the page with
//     that of the old version, of another replica, or of the replica that the new one replaces.
//   - During a roll-out, a [Trial] compares the new version with the old one again at the end of the soak.
//     [Judge.BeginRestartSoak] does the same for a restart with changed secrets.
//   - At the end of a deploy, a rollback or a restart, the [SiteCheck] finds out whether the site serves.
package pages
