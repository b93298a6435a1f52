package compat

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc/codes"
)

// addLearner adds a learner that never starts, and removes it after the test. A cluster of several members takes it
// only when they have been connected for five seconds.
func addLearner(t *testing.T, c *clientv3.Client, url string) *clientv3.MemberAddResponse {
	t.Helper()
	for deadline := time.Now().Add(callTimeout); ; time.Sleep(100 * time.Millisecond) {
		answer, err := c.MemberAddAsLearner(testContext(t), []string{url})
		if err != nil && err.Error() == rpctypes.ErrUnhealthy.Error() && time.Now().Before(deadline) {
			continue
		}
		must(t, err)
		t.Cleanup(func() {
			// The context of the test has ended here.
			ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
			defer cancel()
			removed, err := c.MemberRemove(ctx, answer.Member.ID)
			if err == nil {
				equal(t, "members after the removal", len(removed.Members), len(endpoints))
			}
		})
		return answer
	}
}

func TestALearnerIsAddedUpdatedAndRemoved(t *testing.T) {
	c := newClient(t)
	const url, other = "http://127.0.0.1:1", "http://127.0.0.1:2"
	added := addLearner(t, c, url)
	id := added.Member.ID
	equal(t, "members", len(added.Members), len(endpoints)+1)
	equal(t, "learner", added.Member.IsLearner, true)
	equal(t, "URL", strings.Join(added.Member.PeerURLs, ","), url)
	equal(t, "header without revision", added.Header.Revision, 0)

	// With the first URL alone, an etcd computes the same id within one second, and answers that this id exists.
	_, err := c.MemberAddAsLearner(testContext(t), []string{url, other})
	wantError(t, err, rpctypes.ErrPeerURLExist)
	_, err = c.MemberAddAsLearner(testContext(t), []string{other})
	wantError(t, err, rpctypes.ErrTooManyLearners)
	_, err = c.MemberPromote(testContext(t), id)
	wantError(t, err, rpctypes.ErrMemberLearnerNotReady)

	updated, err := c.MemberUpdate(testContext(t), id, []string{other})
	must(t, err)
	for _, member := range updated.Members {
		if member.ID == id {
			equal(t, "new URL", strings.Join(member.PeerURLs, ","), other)
		}
	}

	removed, err := c.MemberRemove(testContext(t), id)
	must(t, err)
	equal(t, "removed", slices.ContainsFunc(removed.Members, func(m *pb.Member) bool { return m.ID == id }), false)
	_, err = c.MemberRemove(testContext(t), id)
	wantError(t, err, rpctypes.ErrMemberNotFound)
}

func TestALearnerWithNewURLsStaysALearner_WrongInEtcd3_4(t *testing.T) {
	c := newClient(t)
	id := addLearner(t, c, "http://127.0.0.1:3").Member.ID
	updated, err := c.MemberUpdate(testContext(t), id, []string{"http://127.0.0.1:4"})
	must(t, err)
	for _, member := range updated.Members {
		equal(t, "learner", member.IsLearner, member.ID == id)
	}
}

func TestChangesOfUnknownMembersAreRefused(t *testing.T) {
	c := newClient(t)
	_, err := c.MemberPromote(testContext(t), 7)
	wantError(t, err, rpctypes.ErrMemberNotFound)
	_, err = c.MemberUpdate(testContext(t), 7, []string{"http://127.0.0.1:3"})
	wantError(t, err, rpctypes.ErrMemberNotFound)
}

func TestAVoterCannotBePromoted(t *testing.T) {
	c := newClient(t)
	members, err := c.MemberList(testContext(t))
	must(t, err)
	_, err = c.MemberPromote(testContext(t), members.Members[0].ID)
	wantError(t, err, rpctypes.ErrMemberNotLearner)
}

func TestURLsThatNobodyCanReachAreRefused(t *testing.T) {
	cluster := pb.NewClusterClient(dialRaw(t, 0))
	for _, url := range []string{"", "127.0.0.1:1", "http://127.0.0.1", "http://127.0.0.1:1/path", "ftp://127.0.0.1:1"} {
		_, err := cluster.MemberAdd(testContext(t), &pb.MemberAddRequest{PeerURLs: []string{url}})
		wantStatus(t, err, codes.InvalidArgument, "etcdserver: given member URLs are invalid")
	}
}

// An etcd accepts this, and every other member crashes when it connects.
func TestAnUpdateToWrongURLsIsRefused_WrongInEtcd(t *testing.T) {
	cluster := pb.NewClusterClient(dialRaw(t, 0))
	members, err := cluster.MemberList(testContext(t), &pb.MemberListRequest{})
	must(t, err)
	for _, urls := range [][]string{{}, {"http://"}, {"http://127.0.0.1:1", "x"}} {
		request := &pb.MemberUpdateRequest{ID: members.Members[0].ID, PeerURLs: urls}
		_, err = cluster.MemberUpdate(testContext(t), request)
		wantStatus(t, err, codes.InvalidArgument, "etcdserver: given member URLs are invalid")
	}
}

func wantError(t *testing.T, err, want error) {
	t.Helper()
	if err == nil || err.Error() != want.Error() {
		t.Errorf("got error %v, want %v", err, want)
	}
}
