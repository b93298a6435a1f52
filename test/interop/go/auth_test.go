package compat

import (
	"context"
	"fmt"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
)

const password = "secret"

// withUsers turns authentication on until the end of the test, and returns a client of the user root. The user "reader"
// may read the keys below `prefix`, "writer" may write them, and "owner" may do both.
func withUsers(t *testing.T, prefix string) *clientv3.Client {
	t.Helper()
	setup := newClient(t)
	ctx := testContext(t)
	users := map[string]clientv3.PermissionType{
		"root":   clientv3.PermissionType(clientv3.PermReadWrite),
		"reader": clientv3.PermissionType(clientv3.PermRead),
		"writer": clientv3.PermissionType(clientv3.PermWrite),
		"owner":  clientv3.PermissionType(clientv3.PermReadWrite),
	}
	for name, permission := range users {
		_, err := setup.UserAdd(ctx, name, password)
		must(t, err)
		_, err = setup.RoleAdd(ctx, name)
		must(t, err)
		if name != "root" {
			_, err = setup.RoleGrantPermission(ctx, name, prefix, clientv3.GetPrefixRangeEnd(prefix), permission)
			must(t, err)
		}
		_, err = setup.UserGrantRole(ctx, name, name)
		must(t, err)
	}
	_, err := setup.AuthEnable(ctx)
	must(t, err)
	root := dialAs(t, "root")
	t.Cleanup(func() {
		// The context of the test has ended here.
		ctx, cancel := context.WithTimeout(context.Background(), callTimeout)
		defer cancel()
		_, err := root.AuthDisable(ctx)
		must(t, err)
		for name := range users {
			_, err = setup.UserDelete(ctx, name)
			must(t, err)
			_, err = setup.RoleDelete(ctx, name)
			must(t, err)
		}
	})
	return root
}

func wantDenied(t *testing.T, err error) {
	t.Helper()
	wantError(t, err, rpctypes.ErrPermissionDenied)
}

// wantNoWatch expects that the server refuses a watch.
func wantNoWatch(t *testing.T, c *clientv3.Client, key string, opts ...clientv3.OpOption) {
	t.Helper()
	select {
	case answer := <-c.Watch(testContext(t), key, opts...):
		equal(t, "canceled", answer.Canceled, true)
		reason := "rpc error: code = PermissionDenied desc = " + rpctypes.ErrPermissionDenied.Error()
		equal(t, "reason", answer.Err().Error(), reason)
	case <-time.After(callTimeout):
		t.Fatal("the watch said nothing")
	}
}

func TestAuthEachUserReadsAndWritesWhatItMay(t *testing.T) {
	p := space(t)
	root := withUsers(t, p)
	put(t, root, "outside", "v")
	reader, writer := dialAs(t, "reader"), dialAs(t, "writer")
	put(t, writer, p+"a", "v")
	equal(t, "read", keysOf(get(t, reader, p, clientv3.WithPrefix()), p), "a")
	_, err := reader.Put(testContext(t), p+"a", "w")
	wantDenied(t, err)
	_, err = writer.Get(testContext(t), p+"a")
	wantDenied(t, err)
	_, err = reader.Get(testContext(t), "outside")
	wantDenied(t, err)
	_, err = reader.Get(testContext(t), p, clientv3.WithFromKey())
	wantDenied(t, err)
	_, err = writer.UserList(testContext(t))
	wantDenied(t, err)
	// In a cluster of etcd, another member may not know the token yet.
	atOneMember := dialUser(t, endpoints[:1], "reader")
	w := watch(t, atOneMember, p, "a")
	put(t, writer, p+"a", "w")
	w.wants("a=w")
	wantNoWatch(t, atOneMember, "outside")
	config := configOf(endpoints)
	config.Username, config.Password = "reader", "wrong"
	_, err = clientv3.New(config)
	wantError(t, err, rpctypes.ErrAuthFailed)
}

func TestAuthClientRenewsItsToken_WrongInEtcd3_4(t *testing.T) {
	p := space(t)
	root := withUsers(t, p)
	owner := dialAs(t, "owner")
	id := grant(t, owner, longTTL)
	put(t, owner, p+"a", "v", clientv3.WithLease(id))
	// The members forget all tokens.
	_, err := root.AuthDisable(testContext(t))
	must(t, err)
	_, err = newClient(t).AuthEnable(testContext(t))
	must(t, err)
	put(t, owner, p+"b", "v")
	_, err = owner.KeepAliveOnce(testContext(t), id)
	must(t, err)
	equal(t, "read", keysOf(get(t, owner, p, clientv3.WithPrefix()), p), "a b")
}

func TestAuthGrantCountsAtOnceAtEveryMember(t *testing.T) {
	p := space(t)
	withUsers(t, p)
	admins, readers := []*clientv3.Client{}, []*clientv3.Client{}
	for at := range endpoints {
		admins = append(admins, dialUser(t, endpoints[at:at+1], "root"))
		readers = append(readers, dialUser(t, endpoints[at:at+1], "reader"))
	}
	both := clientv3.PermissionType(clientv3.PermReadWrite)
	for round := range repeats(12) {
		key := fmt.Sprintf("granted %d", round)
		_, err := admins[round%len(endpoints)].RoleGrantPermission(testContext(t), "reader", key, "", both)
		must(t, err)
		other := readers[(round+1)%len(endpoints)]
		if round%2 == 0 {
			put(t, other, key, "v")
		} else {
			get(t, other, key)
		}
	}
}

// GHSA-xg4h-6gfc-h4m8
func TestAuthReadOfOneKeyPermitsNoWatchFromItOn_Since3_7(t *testing.T) {
	p := space(t)
	root := withUsers(t, p)
	read := clientv3.PermissionType(clientv3.PermRead)
	_, err := root.RoleGrantPermission(testContext(t), "reader", "one key", "", read)
	must(t, err)
	reader := dialUser(t, endpoints[:1], "reader")
	watch(t, reader, "", "one key")
	wantNoWatch(t, reader, "one key", clientv3.WithFromKey())
	wantNoWatch(t, reader, "one key", clientv3.WithPrefix())
}

// CVE-2026-44283 and CVE-2026-33343
func TestAuthTransactionNeedsWhatItsPartsNeed_Since3_7(t *testing.T) {
	p := space(t)
	root := withUsers(t, p)
	id := grant(t, root, longTTL)
	put(t, root, "not below the prefix", "v", clientv3.WithLease(id))
	writer := dialAs(t, "writer")
	inside := clientv3.OpPut(p+"a", "v")
	put(t, writer, p+"a", "v")
	for name, op := range map[string]clientv3.Op{
		"previous pair": clientv3.OpPut(p+"a", "v", clientv3.WithPrevKV()),
		"lease":         clientv3.OpPut(p+"a", "v", clientv3.WithLease(id)),
		"outside":       clientv3.OpPut("outside", "v"),
		"read":          clientv3.OpGet(p + "a"),
	} {
		t.Run(name, func(t *testing.T) {
			for _, txn := range []clientv3.Txn{
				writer.Txn(testContext(t)).Then(op),
				writer.Txn(testContext(t)).Then(inside).Else(op),
				writer.Txn(testContext(t)).Then(clientv3.OpTxn(nil, []clientv3.Op{op}, nil)),
				writer.Txn(testContext(t)).Then(clientv3.OpTxn(nil, []clientv3.Op{inside}, []clientv3.Op{op})),
			} {
				_, err := txn.Commit()
				wantDenied(t, err)
			}
		})
	}
	_, err := writer.Txn(testContext(t)).Then(clientv3.OpTxn(nil, []clientv3.Op{inside}, nil)).Commit()
	must(t, err)
}

// CVE-2026-33413 and CVE-2023-32082
func TestAuthNobodySeesTheCluster_Since3_7(t *testing.T) {
	p := space(t)
	root := withUsers(t, p)
	id := grant(t, root, longTTL)
	put(t, root, p+"a", "v", clientv3.WithLease(id))
	nobody := dialRaw(t, 0)
	for name, call := range map[string]func(ctx context.Context) error{
		"member list": func(ctx context.Context) error {
			_, err := pb.NewClusterClient(nobody).MemberList(ctx, &pb.MemberListRequest{})
			return err
		},
		"alarm": func(ctx context.Context) error {
			_, err := pb.NewMaintenanceClient(nobody).Alarm(ctx, &pb.AlarmRequest{})
			return err
		},
		"lease grant": func(ctx context.Context) error {
			_, err := pb.NewLeaseClient(nobody).LeaseGrant(ctx, &pb.LeaseGrantRequest{TTL: longTTL})
			return err
		},
		"compaction": func(ctx context.Context) error {
			_, err := pb.NewKVClient(nobody).Compact(ctx, &pb.CompactionRequest{Revision: 1})
			return err
		},
	} {
		// A client certificate names a user that does not exist. That is enough for some of these calls.
		if tlsConfig == nil || name == "compaction" {
			t.Run(name, func(t *testing.T) {
				if call(testContext(t)) == nil {
					t.Error("a call without a token was answered")
				}
			})
		}
	}
	_, err := dialAs(t, "writer").TimeToLive(testContext(t), id, clientv3.WithAttachedKeys())
	wantDenied(t, err)
	_, err = dialAs(t, "reader").TimeToLive(testContext(t), id, clientv3.WithAttachedKeys())
	must(t, err)
}

// A follower sends the promotion to the leader, which must know who asks.
func TestAuthPromotionIsAskedOfEachMember(t *testing.T) {
	root := withUsers(t, space(t))
	id := addLearner(t, root, "http://127.0.0.1:5").Member.ID
	for member := range endpoints {
		_, err := dialUser(t, endpoints[member:member+1], "root").MemberPromote(testContext(t), id)
		wantError(t, err, rpctypes.ErrMemberLearnerNotReady)
	}
}
