// A Moleculer node that either serves `greeter`, or exits 0 once it has discovered that service.
// Discovery needs only etcd, so the nodes use the transporter that connects nothing.
const { ServiceBroker } = require('moleculer');

const discoverer = { type: 'Etcd3', options: { etcd: { hosts: process.env.ETCDCTL_ENDPOINTS.split(',') } } };
const broker = new ServiceBroker({ transporter: 'Fake', heartbeatInterval: 1, registry: { discoverer } });
if (process.argv[2] === 'serve') broker.createService({ name: 'greeter' });
broker.start().then(() => broker.waitForServices('greeter', 10000, 100)).then(() => {
  if (process.argv[2] === 'discover') process.exit(0);
  require('fs').writeFileSync(`${process.env.CAIRN_RUN_DIR}/started`, '');
});
