"""A path that begins with a tilde is in the home folder, also where no shell expands it."""

from harness.case import ProcessTest
from harness.cluster import clean_environment, run_cairn


class Home(ProcessTest):
    def setUp(self):
        self.cluster = self.make_cluster(1)
        self.home = self.cluster.directory
        self.work = self.home / "work"
        self.work.mkdir()

    def cairn(self, *words, code=0, stdin=b"", **variables):
        environment = clean_environment(HOME=self.home, CAIRN_CONFIG="~/cluster.toml", **variables)
        done = run_cairn(*words, environment=environment, cwd=self.work, stdin=stdin)
        self.assertEqual(done.code, code, done)
        return done

    def serve(self, data, code=0):
        """Starts the node, and ends it at its console."""
        return self.cairn("server", "1", f"--config={self.cluster.config}", f"--data={data}",
                          stdin=b"e\n", code=code)

    def test_every_path_may_begin_with_a_tilde(self):
        self.serve("~/node1")
        self.assertTrue((self.home / "node1" / "identity").exists())
        self.cairn("keys", "init", "--config=~/cluster.toml")
        self.cairn("keys", "new", "ann", "--out=~/ann.key")
        self.cairn("keys", "show", "~/ann.key")
        self.cluster.form()
        self.cairn("put", "~/key", "~/value", "--receipt=~/r.proof", "--key=~/keys/client.key")
        self.assertEqual(self.cluster.get("~/key"), b"~/value")
        self.cairn("head", "--out=~/h.proof", CAIRN_KEY="~/keys/client.key")
        self.cairn("prove", "show", "~/r.proof")
        self.cluster.stop()
        self.cairn("verify", "~/node1")
        self.cairn("recover", "~/node1", "--out=~/new", "--cluster-name", self.cluster.name)
        self.assertTrue((self.home / "new").exists())
        self.assertEqual(list(self.work.iterdir()), [])

    def test_data_in_a_folder_named_tilde_are_not_left_behind(self):
        self.serve("./~/x")
        self.assertIn(f"data in {self.work}/~/x\n", self.serve("~/x").err)
        (self.home / "x").mkdir()
        self.assertIn("both exist", self.serve("~/x", code=2).err)
