//! cargo test

use redis::{Client, Commands};

#[test]
fn a_replicated_write_survives_the_loss_of_the_master() {
    raftcheck_client::test("redis-sentinel", |cluster| {
        let old = cluster.leader()?;
        let mut master = Client::open((old.host.as_str(), old.port))?.get_connection()?;
        cluster.write("x", 1, || master.set("x", 1))?;
        assert_eq!(redis::cmd("WAIT").arg(2).arg(30_000).query::<u32>(&mut master)?, 2);
        cluster.isolate(&old)?;
        let new = cluster.leader_other_than(&old)?;
        let mut master = Client::open((new.host.as_str(), new.port))?.get_connection()?;
        assert_eq!(cluster.read("x", || master.get::<_, Option<i64>>("x"))?, Some(1));
        Ok(())
    });
}
