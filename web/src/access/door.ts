import { words } from '../lib/words';

export const t = words(
  {
    title: (host: string) => `Drover on ${host}`,
    user: 'User',
    password: 'Password',
    code: 'Code from your authenticator app',
    orRecovery: 'A recovery code works too.',
    logIn: 'Log in',
    lockedOut: 'Locked out? Run this on the director:',
    setupTitle: (host: string) => `Set up the console on ${host}`,
    noUsers: 'There are no users yet. A token from this machine creates the first one.',
    getToken: (host: string) => `Get the token on ${host}`,
    token: 'Set-up token',
    compare: 'Check the certificate',
    compareHow:
      'Open the certificate from your browser’s address bar. If its SHA-256 fingerprint is not the one that was printed with the token, stop here: somebody is intercepting the connection.',
    firstUser: 'Create the first administrator',
    setUp: 'Set up and log in',
  },
  {
    title: (host) => `${host} 上的 Drover`,
    user: '用户名',
    password: '密码',
    code: '身份验证器中的验证码',
    orRecovery: '也可以输入恢复码。',
    logIn: '登录',
    lockedOut: '无法登录？请在调度器上执行：',
    setupTitle: (host) => `初始化 ${host} 的控制台`,
    noUsers: '目前还没有用户。创建第一个用户需要这台机器上的初始化令牌。',
    getToken: (host) => `在 ${host} 上获取令牌`,
    token: '初始化令牌',
    compare: '核对证书',
    compareHow: '从浏览器地址栏查看证书，其 SHA-256 指纹应与随令牌一起打印的指纹一致。如果不一致，说明连接被拦截，请不要继续。',
    firstUser: '创建第一个管理员',
    setUp: '完成并登录',
  },
);
