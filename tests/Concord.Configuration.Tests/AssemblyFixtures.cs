using Concord.Tests.Mirrors;

[assembly: AssemblyFixture(typeof(SharedZooKeeper))]
